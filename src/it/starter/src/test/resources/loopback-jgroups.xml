<?xml version="1.0" encoding="UTF-8"?>
<!-- Members listen on free ports of loopback, and discover only the members of their own JVM. -->
<config xmlns="urn:org:jgroups">
  <TCP bind_addr="127.0.0.1" bind_port="0" diag.enabled="false"/>
  <LOCAL_PING/>
  <pbcast.NAKACK2 use_mcast_xmit="false"/>
  <UNICAST3/>
  <pbcast.STABLE/>
  <pbcast.GMS/>
  <FRAG3/>
</config>
