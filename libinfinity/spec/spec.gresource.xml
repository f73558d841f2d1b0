<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/spec">
    <file>tools.ini</file>
  </gresource>
</gresources>
