/**
 * Delivers the events of meshes on a node. One hub subscribes to the controllers, and calls the
 * handlers, each on its own context, in order.
 *
 * <p><b>Not API</b>, except for {@link dev.vertxmesh.subscription.Subscription}: it may change with
 * any version.
 */
package dev.vertxmesh.subscription;
