<?xml version="1.0" encoding="UTF-8"?>
<gresources>
  <gresource prefix="/org/infinitygrid/widgets">
    <file preprocess="xml-stripblanks" alias="inf-chat-page.ui">chat/inf-chat-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-conversation-view.ui">chat/inf-conversation-view.ui</file>
    <file preprocess="xml-stripblanks">inf-credits-button.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-file-row.ui">files/inf-file-row.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-files-page.ui">files/inf-files-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-transfer-row.ui">files/inf-transfer-row.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-gate.ui">app/inf-gate.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-invite-window.ui">app/inf-invite-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-log-view.ui">log/inf-log-view.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-log-window.ui">log/inf-log-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-add-peer-window.ui">peers/inf-add-peer-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-peer-window.ui">peers/inf-peer-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-peers-page.ui">peers/inf-peers-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-csv-plot.ui">preview/inf-csv-plot.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-csv-view.ui">preview/inf-csv-view.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-preview.ui">preview/inf-preview.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-main-window.ui">app/inf-main-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-service-page.ui">app/inf-service-page.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-settings-window.ui">app/inf-settings-window.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-sign-in.ui">app/inf-sign-in.ui</file>
    <file preprocess="xml-stripblanks" alias="inf-warnings-window.ui">app/inf-warnings-window.ui</file>
    <file alias="style.css">../assets/apps/style.css</file>
  </gresource>
  <gresource prefix="/org/infinitygrid/widgets/icons/scalable/actions">
    <file preprocess="xml-stripblanks" alias="infinity-add-symbolic.svg">../assets/icons/infinity-add-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-chat-symbolic.svg">../assets/icons/infinity-chat-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-multiply-symbolic.svg">../assets/icons/infinity-multiply-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-neighbors-symbolic.svg">../assets/icons/infinity-neighbors-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-offline-symbolic.svg">../assets/icons/infinity-offline-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-paused-symbolic.svg">../assets/icons/infinity-paused-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-credits-symbolic.svg">../assets/icons/infinity-credits-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-plot-symbolic.svg">../assets/icons/infinity-plot-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-program-symbolic.svg">../assets/icons/infinity-program-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-ready-symbolic.svg">../assets/icons/infinity-ready-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-running-symbolic.svg">../assets/icons/infinity-running-symbolic.svg</file>
    <file preprocess="xml-stripblanks" alias="infinity-stopped-symbolic.svg">../assets/icons/infinity-stopped-symbolic.svg</file>
  </gresource>
</gresources>
