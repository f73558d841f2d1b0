#!/bin/bash
# Mounts the stick's data partition, which the first boot creates, and reads infinity.txt. The screen
# shows what this prints. Nothing else opens a disk for writing.
set -euo pipefail
export LC_ALL=C
run=/run/infinity-stick
min_data_bytes=$((1024 ** 3))
max_settings_bytes=65536

fail() {
  echo "$*" >&2
  exit 1
}

# find_partition NAME: prints the device of this partition of the stick, if it has one. Other disks
# may have partitions with the same name.
find_partition() {
  sfdisk --quiet --json "$disk" 2>/dev/null |
    jq -r --arg name "$1" '.partitiontable.partitions[] | select(.name == $name) | .node'
}

# The kernel finds the root by its UUID, which copies share. With two of them, the root may not be
# on the disk that was booted.
refuse_copies() {
  local uuid n_copies
  # USB disks appear some seconds after internal ones.
  sleep 5
  udevadm settle --timeout=900 || fail "Timed out while looking for disks. Switch off, and try again."
  uuid=$(lsblk --noheadings --output PARTUUID "$root")
  n_copies=$(lsblk --noheadings --output PARTUUID | grep -c -x "$uuid")
  [ "$n_copies" = 1 ] || fail "Another disk has a copy of this stick. Switch off, and remove one of them."
}

add_data_partition() {
  local start n_sectors disk_bytes
  start=$(cat "/sys/class/block/${root##*/}/start")
  n_sectors=$(blockdev --getsz "$root")
  disk_bytes=$(blockdev --getsize64 "$disk")
  if ((disk_bytes - (start + n_sectors) * 512 < min_data_bytes)); then
    fail "This disk has no space for the node's data. Use a stick of 8 GB or more, or enlarge the virtual disk."
  fi
  sfdisk --quiet --relocate gpt-bak-std "$disk" 2>/dev/null
  # A stick that was written again still has its old file system there.
  echo 'name=infinity-data, type=linux' |
    sfdisk --quiet --append --no-reread --no-tell-kernel --wipe-partitions always "$disk"
  partx --update "$disk"
}

mount_data() {
  local data status=0
  data=$(find_partition infinity-data)
  if [ -z "$data" ]; then
    add_data_partition
    data=$(find_partition infinity-data)
  fi
  # This is a separate step, because the power may have failed after the previous one.
  if ! blkid --probe --match-tag TYPE --output value "$data" | grep -q -x ext4; then
    mkfs.ext4 -q -m 0 "$data"
  fi
  # Statuses below 4 mean that all errors were repaired.
  e2fsck -p "$data" >/dev/null || status=$?
  ((status < 4)) || fail "The node's data is damaged. Write the stick again."
  mount -t ext4 -o noatime,nosuid,nodev "$data" /var/lib/infinity
}

# Prints standard input as ASCII. Notepad adds carriage returns and a byte order mark, and in UTF-16
# also zeros.
to_ascii() { tr -d '\r\0\357\273\277\376\377' | tr -c '\t\n -~' '?'; }

read_settings() {
  local text key
  mount -t vfat -o ro,nosuid,nodev,noexec "$(find_partition infinity-settings)" /mnt
  [ -f /mnt/infinity.txt ] || fail "infinity.txt is missing from the stick. Restore it, or write the stick again."
  (($(stat -c %s /mnt/infinity.txt) <= max_settings_bytes)) || fail "infinity.txt on the stick is too large."
  text=$(to_ascii </mnt/infinity.txt)
  umount /mnt

  install -d -m 750 -g infinity "$run"
  for key in invite name; do
    sed -n -E "s/\s*$//; s/^\s*$key\s*=\s*//p" <<<"$text" | tail -n 1 >"$run/join-$key"
  done
  # infinity-first-start runs as root, and would take invite= for a file to read and delete.
  sed -E '/^\s*(invite|name)\s*=/d' <<<"$text" >"$run/defaults.ini"
}

root=$(findmnt --noheadings --output SOURCE /)
disk=$(lsblk --noheadings --nodeps --paths --output PKNAME "$root")
refuse_copies
mount_data
read_settings
