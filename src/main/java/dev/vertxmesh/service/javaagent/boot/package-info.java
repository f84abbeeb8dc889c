/**
 * Internal: the only classes of the agent that the application can see. They are on the boot class
 * path, and use only the JDK.
 */
package dev.vertxmesh.service.javaagent.boot;
