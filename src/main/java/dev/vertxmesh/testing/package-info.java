/** Support for testing applications that use meshes. */
package dev.vertxmesh.testing;
