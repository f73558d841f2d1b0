<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/Client">
    <file preprocess="xml-stripblanks" alias="inf-client-credits.ui">credits/inf-client-credits.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-transaction-row.ui">credits/inf-transaction-row.ui</file>
    <file preprocess="xml-stripblanks" alias="help.ui">inf-client-help.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-array-panel.ui">jobs/inf-array-panel.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-job-page.ui">jobs/inf-job-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-job-row.ui">jobs/inf-job-row.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-diff-window.ui">jobs/inf-diff-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-project-page.ui">jobs/inf-project-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-node-card.ui">jobs/inf-node-card.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-gallery.ui">jobs/inf-gallery.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-gallery-viewer.ui">jobs/inf-gallery-viewer.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-jobs.ui">jobs/inf-client-jobs.ui</file>
    <file preprocess="xml-stripblanks">inf-client-settings.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-submit.ui">submit/inf-client-submit.ui</file>
    <file preprocess="xml-stripblanks">inf-client-window.ui</file>
    <file preprocess="xml-stripblanks" alias="shortcuts.ui">inf-client-shortcuts.ui</file>
  </gresource>
  <gresource prefix="/org/infinitygrid/Client/icons/scalable/apps">
    <file alias="org.infinitygrid.Client.svg">../assets/icons/org.infinitygrid.Client.svg</file>
  </gresource>
</gresources>
