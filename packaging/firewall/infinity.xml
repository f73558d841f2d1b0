<?xml version="1.0" encoding="utf-8"?>
<service>
  <short>Infinity</short>
  <description>Connections between the nodes of an Infinity volunteer compute grid.</description>
  <port protocol="tcp" port="7848"/>
  <port protocol="udp" port="7848"/>
</service>
