<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/http">
    <file>openapi.json</file>
    <file>page/index.html</file>
    <file>page/login.html</file>
    <file>page/page.css</file>
    <file>page/page.js</file>
    <file>page/jobs.js</file>
    <file>page/table.js</file>
    <file alias="page/icon.svg">../../../assets/icons/org.infinitygrid.Client.svg</file>
  </gresource>
</gresources>
