/**
 * Internal: the only package that uses private parts of Vert.x and Hazelcast, and that knows how
 * their versions differ. Its public signatures name only their public types.
 */
package dev.vertxmesh.platform;
