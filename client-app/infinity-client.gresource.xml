<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/Client">
    <file preprocess="xml-stripblanks" alias="inf-client-credits.ui">credits/inf-client-credits.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-files.ui">files/inf-client-files.ui</file>
    <file preprocess="xml-stripblanks" alias="help.ui">inf-client-help.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-job-page.ui">jobs/inf-job-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-jobs.ui">jobs/inf-client-jobs.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-results.ui">results/inf-client-results.ui</file>
    <file preprocess="xml-stripblanks">inf-client-settings.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-client-submit.ui">submit/inf-client-submit.ui</file>
    <file preprocess="xml-stripblanks">inf-client-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-plan-bar.ui">submit/inf-plan-bar.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-result-page.ui">results/inf-result-page.ui</file>
    <file preprocess="xml-stripblanks" alias="shortcuts.ui">inf-client-shortcuts.ui</file>
  </gresource>
  <gresource prefix="/org/infinitygrid/Client/icons/scalable/apps">
    <file alias="org.infinitygrid.Client.svg">../assets/icons/org.infinitygrid.Client.svg</file>
  </gresource>
</gresources>
