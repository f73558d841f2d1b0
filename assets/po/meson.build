i18n.gettext('infinity', preset: 'glib', args: '--keyword=NN_:1,2')
