<?xml version="1.0" encoding="UTF-8"?>
<!--
  Several machines that know each other's addresses. Two places to edit, marked EDIT.

  The nodes need keys (mesh keys). Plain Hazelcast with this file has neither TLS nor authentication:
  anyone who can reach the ports 5701 to 5720, or those of the event bus, then has full access to the cluster.
-->
<hazelcast xmlns="http://www.hazelcast.com/schema/config"
           xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://www.hazelcast.com/schema/config
           https://www.hazelcast.com/schema/config/hazelcast-config-5.6.xsd">

  <!-- Only members of the same cluster name form a cluster. It is a name, not a password. Give every cluster on one network its own. -->
  <cluster-name>vertx-mesh</cluster-name>

  <!-- Every value is literal, so that this file also works under plain
       -Dvertx.hazelcast.config=cluster-config/lan.xml without any other property. -->
  <properties>
    <!-- Listen on the chosen interface only. Hazelcast's default is every interface of the machine. -->
    <property name="hazelcast.socket.bind.any">false</property>
    <!-- Send no usage data to Hazelcast. -->
    <property name="hazelcast.phone.home.enabled">false</property>
    <!-- Collecting Hazelcast's own metrics (for JMX and Management Center) every 5 s is most of an idle member's cost.
         The mesh serves its metrics through the HTTP API. -->
    <property name="hazelcast.metrics.enabled">false</property>

    <!-- A closed socket is noticed within a second; a frozen machine or a cut cable only after
         max.no.heartbeat. Below 15 s a long garbage collection looks like a death; above 30 s failover is slow. -->
    <property name="hazelcast.heartbeat.interval.seconds">1</property>
    <property name="hazelcast.max.no.heartbeat.seconds">15</property>
    <!-- If two members cannot reach each other but both reach the oldest member, it removes one of them after this many
         further heartbeats. -->
    <property name="hazelcast.partial.member.disconnection.resolution.heartbeat.count">5</property>

    <!-- How many seconds a starting member waits for others before it joins. The default, 5, delays every start. With
         0, hosts that start together may form two clusters, which merge a few seconds later (see below). -->
    <property name="hazelcast.wait.seconds.before.join">1</property>
    <!-- How many ports, from the first one on, are tried at a member that is listed without a port. -->
    <property name="hazelcast.tcp.join.port.try.count">20</property>

    <!-- Do not wait until a joining member is connected to all others: that is checked once a second, which delays each
         join in a cluster of three or more. An operation that comes too early is retried after at most this pause, for
         two minutes. -->
    <property name="hazelcast.connect.all.wait.seconds">0</property>
    <property name="hazelcast.invocation.retry.pause.millis">50</property>
    <property name="hazelcast.invocation.max.retry.count">2500</property>
    <!-- Hazelcast drops a message if a starved member takes over 1.5 s to connect. A migration that has lost one blocks its
         partition for this time and a minute, which must be less than the two minutes above. The default is 300. -->
    <property name="hazelcast.partition.migration.timeout">30</property>
    <!-- A member that joins while another joins or leaves may miss that change until the next member list is published.
         The default is 60. Each list is about 300 bytes per member, and is sent to every member. -->
    <property name="hazelcast.member.list.publish.interval.seconds">10</property>

    <!-- The initial delay and the interval of the search for the larger side after a partition. Default: 300 and 120. -->
    <property name="hazelcast.merge.first.run.delay.seconds">10</property>
    <property name="hazelcast.merge.next.run.delay.seconds">10</property>

    <!-- Vert.x shuts Hazelcast down when it closes. Hazelcast's own shutdown hook would race with that. -->
    <property name="hazelcast.shutdownhook.enabled">false</property>
    <property name="hazelcast.logging.type">slf4j</property>
  </properties>

  <!-- Only members have an endpoint. No port is opened for Hazelcast clients, the REST API or Management Center. -->
  <advanced-network enabled="true">
    <join>
      <auto-detection enabled="false"/>
      <multicast enabled="false"/>
      <!-- EDIT: every machine of the cluster, and no other: a new cluster waits for them. Give names or
           addresses, with a port (192.168.1.10:5701) or without (5701 to 5720 are tried). The same list everywhere. -->
      <tcp-ip enabled="true" connection-timeout-seconds="3">
        <member>192.168.1.10</member>
        <member>192.168.1.11</member>
        <member>192.168.1.12</member>
      </tcp-ip>
    </join>
    <member-server-socket-endpoint-config>
      <!-- Several hosts on one machine take 5701, 5702 and so on, up to 5720. -->
      <port auto-increment="true" port-count="20">5701</port>
      <reuse-address>true</reuse-address>
      <!-- Without a limit, no cluster forms while the packets to one listed member are dropped. -->
      <socket-options>
        <connect-timeout-seconds>2</connect-timeout-seconds>
      </socket-options>
      <!-- EDIT: the network whose interface is used, by Hazelcast and by the event bus. A machine that has no address in
           it does not start. -->
      <interfaces enabled="true">
        <interface>192.168.1.*</interface>
      </interfaces>
    </member-server-socket-endpoint-config>
  </advanced-network>

  <!-- Classes that may be read from the network. Values of the mesh are JSON and need none of these; Vert.x and
       Hazelcast need their own. An application that puts its own serializable classes into a clustered map of Vert.x
       must add their prefix here, on every member. -->
  <serialization>
    <java-serialization-filter defaults-disabled="true">
      <whitelist>
        <prefix>dev.vertxmesh.</prefix>
        <prefix>io.vertx.</prefix>
        <prefix>com.hazelcast.</prefix>
        <prefix>java.lang.</prefix>
        <prefix>java.math.</prefix>
        <prefix>java.time.</prefix>
        <prefix>java.util.</prefix>
        <prefix>[</prefix>
      </whitelist>
    </java-serialization-filter>
  </serialization>

  <!-- The maps of Vert.x, as in its default configuration. After a partition every node republishes its registrations,
       so the larger side's entries can be kept. -->
  <multimap name="__vertx.subs">
    <backup-count>1</backup-count>
    <value-collection-type>SET</value-collection-type>
    <merge-policy>PutIfAbsentMergePolicy</merge-policy>
  </multimap>
  <map name="__vertx.haInfo">
    <backup-count>1</backup-count>
    <merge-policy>PutIfAbsentMergePolicy</merge-policy>
  </map>
  <map name="__vertx.nodeInfo">
    <backup-count>1</backup-count>
    <merge-policy>PutIfAbsentMergePolicy</merge-policy>
  </map>

  <!-- The maps of the mesh hold JSON text and have one backup, so entries survive the loss of a host if there are at
       least two. After a partition, the entry with the highest epoch or incarnation wins. There is no near cache,
       because stale liveness data is worse than a slow read. -->
  <map name="mesh.*">
    <in-memory-format>BINARY</in-memory-format>
    <backup-count>1</backup-count>
    <merge-policy>dev.vertxmesh.registry.HighestTermMergePolicy</merge-policy>
  </map>
</hazelcast>
