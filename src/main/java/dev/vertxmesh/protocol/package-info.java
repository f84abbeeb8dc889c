/**
 * The messages on the event bus: a record for each, its JSON, and the addresses. {@code
 * docs/reference/event-bus.md} explains the public ones, and the {@code README.md} beside the tests
 * of this package lists the others. Bad requests are refused with a sentence that names the field.
 *
 * <p><b>Not API</b>, except for the types that signatures of {@link dev.vertxmesh} name: it may
 * change with any version.
 *
 * <h2>How a message changes</h2>
 *
 * <p>During a rolling upgrade, a cluster also has nodes of the previous release. So no field that
 * those need is renamed, removed, or given another type or meaning, and a new one is optional:
 * without it a message means what it meant before.
 *
 * <ul>
 *   <li><b>Replies, reports, notices and registry records</b> may gain fields at any time: every
 *       version ignores those that it does not know.
 *   <li><b>Requests and commands</b> carry a new field only if they need it: {@code null} or an
 *       empty {@code Optional} is left out. A node refuses an unknown field of a request, and names
 *       it. <b>Commands from controllers</b> (listed in {@link
 *       dev.vertxmesh.protocol.ActionConsumer}) are read tolerantly: unknown fields are ignored.
 *       New behaviour that agents must implement therefore needs a new {@link
 *       dev.vertxmesh.protocol.Action}, which older agents refuse.
 *   <li><b>Enumerated values</b> (constants of enums, and texts such as that of a restart policy):
 *       a request with an unknown one is refused. In a reply or a report, it is read as the default
 *       that {@link dev.vertxmesh.protocol.JsonModule} names.
 *   <li>A host and the procs that it starts have the same jar: messages that only they exchange may
 *       change with each version.
 * </ul>
 */
package dev.vertxmesh.protocol;
