<?xml version="1.0" encoding="UTF-8"?>
<!-- Replaces the default of vertx-infinispan, which discovers members by multicast. -->
<infinispan>
  <jgroups>
    <stack-file name="loopback" path="loopback-jgroups.xml"/>
  </jgroups>
  <cache-container>
    <transport stack="loopback"/>
    <replicated-cache name="__vertx.haInfo"/>
    <replicated-cache name="__vertx.nodeInfo"/>
    <replicated-cache name="__vertx.subs"/>
  </cache-container>
</infinispan>
