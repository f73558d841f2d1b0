<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/Host">
    <file preprocess="xml-stripblanks" alias="inf-host-history.ui">history/inf-host-history.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-host-week.ui">history/inf-host-week.ui</file>
    <file preprocess="xml-stripblanks" alias="help.ui">inf-host-help.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-host-overview.ui">overview/inf-host-overview.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-lease-row.ui">jobs/inf-lease-row.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-lease-window.ui">jobs/inf-lease-window.ui</file>
    <file preprocess="xml-stripblanks">inf-host-settings.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-host-sharing.ui">sharing/inf-host-sharing.ui</file>
    <file preprocess="xml-stripblanks">inf-host-window.ui</file>
    <file preprocess="xml-stripblanks" alias="shortcuts.ui">inf-host-shortcuts.ui</file>
  </gresource>
  <gresource prefix="/org/infinitygrid/Host/icons/scalable/apps">
    <file alias="org.infinitygrid.Host.svg">../assets/icons/org.infinitygrid.Host.svg</file>
  </gresource>
</gresources>
