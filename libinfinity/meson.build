subdir('views')
subdir('spec')
subdir('client')
