<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/detect">
    <file>apptainer.sh</file>
    <file>evaluate.sh</file>
    <file>replay.sh</file>
  </gresource>
</gresources>
