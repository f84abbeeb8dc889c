/**
 * Immutable values that describe meshes, their ranks and their events. They depend only on the JDK.
 * An <em>incarnation</em> identifies one instance of a rank, and a <em>generation</em> counts the
 * state changes of that instance; states are ordered by both.
 */
package dev.vertxmesh.model;
