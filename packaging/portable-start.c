/* Starts a program of the portable archive with the archive's own dynamic loader and libraries.
 * The archive has a copy of this static program under the name of each program in runtime/.
 *
 * An ELF file cannot name its loader by a relative path, and executing the loader would replace
 * the process's name and /proc/self/exe. So this maps the loader and jumps to it, as the kernel
 * would (System V ABI, AMD64 supplement, section 3.4). It sets no variables, which jobs would
 * inherit. */

#include <alloca.h>
#include <elf.h>
#include <err.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define EXIT_CANNOT_RUN 127
#define PAGE_BYTES 4096
#define MAX_SEGMENTS 32
/* The second directory has the name service modules of RPM-based systems, such as SSSD's. */
#define LIBRARY_PATH "$ORIGIN:/usr/lib64"

static char *
join (const char *dir, const char *name)
{
  char *path;

  if (asprintf (&path, "%s/%s", dir, name) < 0)
    err (EXIT_CANNOT_RUN, "cannot allocate memory");
  return path;
}

/* The memory at @base is zeroed and writable, as the part beyond the file's content must be. */
static int
map_segment (int fd, const Elf64_Phdr *segment, char *base)
{
  size_t padding = segment->p_vaddr % PAGE_BYTES;
  char *start = base + segment->p_vaddr;

  if (segment->p_flags & PF_W)
    return pread (fd, start, segment->p_filesz, segment->p_offset) == (ssize_t)segment->p_filesz;
  return mmap (start - padding, segment->p_filesz + padding,
               PROT_READ | (segment->p_flags & PF_X ? PROT_EXEC : 0), MAP_PRIVATE | MAP_FIXED, fd,
               segment->p_offset - padding)
         != MAP_FAILED;
}

/* Returns: the loader's header, which is at its base address */
static const Elf64_Ehdr *
map_loader (const char *path)
{
  int fd = open (path, O_RDONLY);
  Elf64_Phdr segments[MAX_SEGMENTS];
  Elf64_Ehdr header;
  size_t size_bytes = 0;

  if (fd < 0)
    err (EXIT_CANNOT_RUN, "cannot open '%s'", path);
  if (read (fd, &header, sizeof header) != sizeof header || header.e_phnum > MAX_SEGMENTS
      || pread (fd, segments, sizeof segments, header.e_phoff) != sizeof segments)
    errx (EXIT_CANNOT_RUN, "'%s' is damaged; unpack the archive again", path);
  for (int i = 0; i < header.e_phnum; i++)
    if (segments[i].p_type == PT_LOAD)
      size_bytes = segments[i].p_vaddr + segments[i].p_memsz;

  void *base = mmap (NULL, size_bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
  for (int i = 0; i < header.e_phnum; i++)
    if (base == MAP_FAILED
        || (segments[i].p_type == PT_LOAD && !map_segment (fd, &segments[i], base)))
      err (EXIT_CANNOT_RUN, "cannot load '%s'", path);
  close (fd);
  return base;
}

/* Makes the auxiliary vector, which follows @env, describe @loader. Returns: the vector's end */
static char *
update_auxiliary_vector (char **env, const Elf64_Ehdr *loader)
{
  while (*env)
    env++;
  Elf64_auxv_t *entry = (Elf64_auxv_t *)(env + 1);
  for (; entry->a_type != AT_NULL; entry++)
    if (entry->a_type == AT_PHDR)
      entry->a_un.a_val = (uintptr_t)loader + loader->e_phoff;
    else if (entry->a_type == AT_PHNUM)
      entry->a_un.a_val = loader->e_phnum;
    else if (entry->a_type == AT_ENTRY)
      entry->a_un.a_val = (uintptr_t)loader + loader->e_entry;
  return (char *)(entry + 1);
}

int
main (int argc, char **argv)
{
  char *dir = realpath ("/proc/self/exe", NULL);

  if (!dir || argc < 1)
    err (EXIT_CANNOT_RUN, "cannot resolve '/proc/self/exe'");
  char *name = strrchr (dir, '/');
  *name++ = '\0';
  char *runtime = join (dir, "runtime");
  if (access (runtime, F_OK) != 0)
    runtime = join (dir, "../libexec/infinity/runtime");

  char *loader_path = join (runtime, "ld-linux-x86-64.so.2");
  const Elf64_Ehdr *loader = map_loader (loader_path);
  const char *command[]
      = { loader_path, "--library-path", LIBRARY_PATH, "--argv0", argv[0], join (runtime, name) };
  size_t n_words = sizeof command / sizeof *command;
  size_t rest_bytes = update_auxiliary_vector (argv + argc + 1, loader) - (char *)(argv + 1);

  /* The new stack is the original one with @command in place of argv[0]. */
  size_t *stack = alloca (sizeof *stack + sizeof command + rest_bytes);
  stack[0] = n_words + argc - 1;
  memcpy (stack + 1, command, sizeof command);
  memcpy (stack + 1 + n_words, argv + 1, rest_bytes);
  __asm__ volatile("mov %0, %%rsp; jmp *%1"
                   :
                   : "r"(stack), "r"((uintptr_t)loader + loader->e_entry), "d"(0L)
                   : "memory");
  __builtin_unreachable ();
}
