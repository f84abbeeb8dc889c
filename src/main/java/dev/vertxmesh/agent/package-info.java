/**
 * Internal: classes that keep their released names. New code that agents share belongs in {@link
 * dev.vertxmesh.runtime}.
 */
package dev.vertxmesh.agent;
