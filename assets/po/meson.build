i18n.gettext('infinity', preset: 'glib')
