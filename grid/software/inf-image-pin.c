#include "grid/software/inf-image-pin.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

struct _InfImagePin
{
  int fd;
  dev_t device;
  ino_t inode;
  guint n_users;
};

static GMutex lock;
static GSList *pins;

/* Returns: (transfer full) (nullable): the pin, or %NULL if @content_dir does not exist */
InfImagePin *
inf_image_pin_new (const char *content_dir)
{
  int fd = open (content_dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  struct stat info;

  if (fd < 0)
    return NULL;
  /* The cache holds an exclusive lock only while it renames a directory to remove it. */
  if (flock (fd, LOCK_SH) != 0 || stat (content_dir, &info) != 0)
    {
      close (fd);
      return NULL;
    }

  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);
  for (GSList *link = pins; link; link = link->next)
    {
      InfImagePin *pin = link->data;

      if (pin->device == info.st_dev && pin->inode == info.st_ino)
        {
          close (fd);
          pin->n_users++;
          return pin;
        }
    }
  const InfImagePin pin = { fd, info.st_dev, info.st_ino, 1 };
  pins = g_slist_prepend (pins, g_memdup2 (&pin, sizeof pin));
  return pins->data;
}

void
inf_image_pin_free (InfImagePin *pin)
{
  g_autoptr (GMutexLocker) locker = g_mutex_locker_new (&lock);

  if (!pin || --pin->n_users > 0)
    return;
  pins = g_slist_remove (pins, pin);
  close (pin->fd);
  g_free (pin);
}
