<?xml version="1.0" encoding="UTF-8"?>
<schemalist gettext-domain="infinity">
  <schema id="org.infinitygrid.Host" path="/org/infinitygrid/Host/">
    <key name="window-width" type="i">
      <default>860</default>
      <summary>Width of the window</summary>
    </key>
    <key name="window-height" type="i">
      <default>720</default>
      <summary>Height of the window</summary>
    </key>
    <key name="told-about-background" type="b">
      <default>false</default>
      <summary>Whether the background sharing notice was shown</summary>
    </key>
    <key name="notify-chat" type="b">
      <default>true</default>
      <summary>Notify when somebody writes in a room you are in</summary>
    </key>
    <key name="notify-jobs" type="b">
      <default>false</default>
      <summary>Notify when a job begins or ends here</summary>
    </key>
    <key name="notify-requests" type="b">
      <default>true</default>
      <summary>Notify when somebody asks to run a job here</summary>
    </key>
  </schema>
</schemalist>
