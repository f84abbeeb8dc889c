/**
 * Decides where and in which version each rank runs.
 *
 * <p>{@link dev.vertxmesh.model.reconciler.Reconciler#reconcile} compares the {@link
 * dev.vertxmesh.model.reconciler.Desired} state with the {@link
 * dev.vertxmesh.model.reconciler.Assignments} and what was {@link
 * dev.vertxmesh.model.reconciler.Observed}, and returns a {@link
 * dev.vertxmesh.model.reconciler.Plan}. It is a pure function, so a controller that takes over
 * continues from the stored values. Times are milliseconds on a clock that each controller of a
 * mesh continues from its predecessor.
 *
 * <p>An <em>instance</em> is one start of a rank. The <em>slot</em> of a rank holds its current
 * instance and the change in progress. A <em>leftover</em> is an instance that no longer serves its
 * rank, but may still run.
 *
 * <p><b>Not API</b>: it may change with any version. The records that controllers store are a
 * persistent format.
 */
package dev.vertxmesh.model.reconciler;
