package dev.vertxmesh.application.client.typed;

/** Who calls a verticle. Only a typed proxy sees and sets the hidden fields of a value. */
public enum Peer {
  PROXY,
  JSON
}
