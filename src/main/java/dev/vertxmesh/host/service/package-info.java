/**
 * Internal: the host's support for services. It launches, keeps and adopts their replicas, runs
 * their before-update, and stores their files and exits.
 */
package dev.vertxmesh.host.service;
