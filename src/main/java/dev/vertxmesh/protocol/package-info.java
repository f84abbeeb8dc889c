/**
 * The messages on the event bus: a record for each, its JSON, and the addresses. {@code
 * docs/event-bus.md} explains the public ones, and {@code docs/agent-messages.md} lists the others.
 * Bad requests are refused with a sentence that names the field.
 *
 * <p><b>Not API</b>, but for the types that signatures of {@link dev.vertxmesh} name: it may change
 * with any version.
 *
 * <h2>How a message changes</h2>
 *
 * <p>A cluster has nodes of several versions, back to the first release. So no field is ever
 * renamed, removed, or given another type or meaning, and a new one is optional: without it a
 * message means what it meant before.
 *
 * <ul>
 *   <li><b>News</b> (replies, {@code report}, {@code notice}, records of the registry) may have new
 *       fields at any time: every version ignores those that it does not know.
 *   <li><b>Requests and orders</b> have a new field only if they need it: {@code null} or an empty
 *       {@code Optional} is left out. The first release refuses an unknown field, and names it.
 *   <li><b>Orders of controllers</b> ({@link dev.vertxmesh.protocol.ActionConsumer} lists them) are
 *       read by this version without the fields that it does not know. A later version that demands
 *       something new of agents gives it an {@link dev.vertxmesh.protocol.Action} of its own, which
 *       older ones refuse.
 *   <li><b>Words</b> (constants of enums, and texts such as that of a restart policy): the first
 *       release refuses a whole message for one that it does not know, news too. So say new things
 *       in new fields. Only events get new kinds: {@link dev.vertxmesh.protocol.JsonModule} has the
 *       nearest older kind for each, and older readers get that.
 *   <li>A host and the procs that it starts have the same jar: what only they say to each other may
 *       change with each version.
 * </ul>
 */
package dev.vertxmesh.protocol;
