/**
 * Internal: a verticle for each key: what each JVM reads, the table that gives each key a rank, and
 * the routing of messages by key, with the queue of those that have no rank yet. Values never leave
 * the JVM that has read them.
 */
package dev.vertxmesh.runtime.keys;
