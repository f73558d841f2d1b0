<?xml version="1.0" encoding="UTF-8"?>
<schemalist gettext-domain="infinity">
  <schema id="org.infinitygrid.Client" path="/org/infinitygrid/Client/">
    <key name="window-width" type="i">
      <default>1000</default>
      <summary>Width of the window</summary>
    </key>
    <key name="window-height" type="i">
      <default>720</default>
      <summary>Height of the window</summary>
    </key>
    <key name="notify-chat" type="b">
      <default>true</default>
      <summary>Notify when somebody writes in a room you are in</summary>
    </key>
    <key name="notify-jobs" type="b">
      <default>true</default>
      <summary>Notify when a job ends</summary>
    </key>
    <key name="jobs-filter" type="s">
      <default>'all'</default>
      <summary>Which jobs are listed: all, active, or those in a state</summary>
    </key>
    <key name="jobs-sort" type="s">
      <default>'submitted'</default>
      <summary>The column that jobs are sorted by</summary>
    </key>
    <key name="jobs-sort-descending" type="b">
      <default>true</default>
      <summary>Whether the greatest comes first</summary>
    </key>
    <key name="last-job" type="s">
      <default>''</default>
      <summary>The form’s last contents, as a job file</summary>
    </key>
  </schema>
</schemalist>
