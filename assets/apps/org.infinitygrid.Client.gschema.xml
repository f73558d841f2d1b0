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
    <key name="jobs-filter" type="s">
      <default>'all'</default>
      <summary>Job list filter: all, active, or a job state</summary>
    </key>
    <key name="jobs-sort" type="s">
      <default>'submitted'</default>
      <summary>Sort column of the job list</summary>
    </key>
    <key name="jobs-sort-descending" type="b">
      <default>true</default>
      <summary>Sort the job list in descending order</summary>
    </key>
    <key name="last-job" type="s">
      <default>''</default>
      <summary>Last contents of the Submit form, in job file format</summary>
    </key>
  </schema>
</schemalist>
