<?xml version="1.0" encoding="UTF-8"?>
<schemalist gettext-domain="infinity">
  <schema id="org.infinitygrid.Host" path="/org/infinitygrid/Host/">
    <key name="window-width" type="i">
      <default>1000</default>
      <summary>Window width</summary>
    </key>
    <key name="window-height" type="i">
      <default>720</default>
      <summary>Window height</summary>
    </key>
    <key name="background-notice-shown" type="b">
      <default>false</default>
      <summary>Whether the background sharing notice was shown</summary>
    </key>
    <key name="notify-chat" type="b">
      <default>true</default>
      <summary>Notify about new chat messages</summary>
    </key>
    <key name="notify-jobs" type="b">
      <default>false</default>
      <summary>Notify when a job on this node ends</summary>
    </key>
  </schema>
</schemalist>
