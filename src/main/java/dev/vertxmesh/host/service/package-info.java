/**
 * Internal: what a host does only for services. It launches, keeps and adopts their replicas, runs
 * their before-update, and stores their files and exits.
 */
package dev.vertxmesh.host.service;
