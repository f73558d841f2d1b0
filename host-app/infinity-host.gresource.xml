<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/Host">
    <file preprocess="xml-stripblanks" alias="inf-host-earnings.ui">earnings/inf-host-earnings.ui</file>
    <file preprocess="xml-stripblanks" alias="help.ui">inf-host-help.ui</file>
    <file preprocess="xml-stripblanks">inf-host-home.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-host-jobs.ui">jobs/inf-host-jobs.ui</file>
    <file preprocess="xml-stripblanks">inf-host-settings.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-host-sharing.ui">sharing/inf-host-sharing.ui</file>
    <file preprocess="xml-stripblanks">inf-host-window.ui</file>
    <file preprocess="xml-stripblanks" alias="shortcuts.ui">inf-host-shortcuts.ui</file>
  </gresource>
  <gresource prefix="/org/infinitygrid/Host/icons/scalable/apps">
    <file alias="org.infinitygrid.Host.svg">../assets/icons/org.infinitygrid.Host.svg</file>
  </gresource>
</gresources>
