<?xml version="1.0" encoding="UTF-8"?>
<schemalist gettext-domain="infinity">
  <schema id="org.infinitygrid.Client" path="/org/infinitygrid/Client/">
    <key name="window-width" type="i">
      <default>1000</default>
      <summary>Window width</summary>
    </key>
    <key name="window-height" type="i">
      <default>720</default>
      <summary>Window height</summary>
    </key>
    <key name="notify-chat" type="b">
      <default>true</default>
      <summary>Notify about new chat messages</summary>
    </key>
    <key name="notify-jobs" type="b">
      <default>true</default>
      <summary>Notify when a job ends</summary>
    </key>
    <key name="recent-projects" type="aa{ss}">
      <default>[]</default>
      <summary>Recent Projects</summary>
    </key>
    <key name="plot-axes" type="a{s(ssbb)}">
      <default>{}</default>
      <summary>The axes of each project’s plot</summary>
    </key>
  </schema>
</schemalist>
