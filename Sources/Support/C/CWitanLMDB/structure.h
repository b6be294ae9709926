// Checks the pages of a file before a write transaction changes them.
//
// LMDB copies a page to the heap, and moves its parts by the sizes that it finds there. Damage would overwrite other
// memory before any signal. The layout is that of LMDB 0.9 with 64 bits; nothing is checked for others.
#pragma once
#include <lmdb.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

enum { key_size = 32, free_database = 0, main_database = 1 };
enum { branch_page = 1, leaf_page = 2, overflow_page = 4, long_value = 1, depth_limit = 32 };

typedef struct {
  uint64_t number;
  uint16_t padding, flags;
  union {
    // The free space between the offsets and the entries.
    struct { uint16_t lower, upper; };
    // The number of pages of a long value, which follows this header.
    uint32_t count;
  };
  uint16_t offsets[];
} Page;

// In a leaf, `low` and `high` are the size of the value that follows the key. In a branch, they and the flags are the
// number of a child.
typedef struct {
  uint16_t low, high, flags, key_size;
  char key[];
} Entry;

// The first two pages. The one with the later transaction counts.
typedef struct {
  uint64_t header[2];
  uint32_t magic, version;
  uint64_t address, map_size;
  struct {
    uint32_t page_size;
    uint16_t flags, depth;
    uint64_t counts[4], root;
  } trees[2];
  uint64_t last_page, transaction;
} Meta;

// The file as of the last commit.
typedef struct {
  const char *start;
  size_t page_size;
  const Meta *meta;
} Map;

static Map map_at(const void *start) {
  const Meta *first = start, *second = (const Meta *)((const char *)start + first->trees[0].page_size);
  return (Map){start, first->trees[0].page_size, second->transaction > first->transaction ? second : first};
}

static uint64_t load(const char *bytes) {
  uint64_t number;
  memcpy(&number, bytes, sizeof number);
  return number;
}

static int count_of(const Page *page) { return (page->lower - (int)sizeof *page) / 2; }
static const Entry *entry_of(const Page *page, int index) { return (const Entry *)((const char *)page + page->offsets[index]); }
static uint64_t size_of(const Entry *entry) { return entry->low | (uint64_t)entry->high << 16; }
static uint64_t child_of(const Entry *entry) { return size_of(entry) | (uint64_t)entry->flags << 32; }

// Each of these functions returns NULL or false for damage.

static const Page *page_at(Map map, uint64_t number, int flags) {
  if (number > map.meta->last_page) return NULL;
  const Page *page = (const Page *)(map.start + number * map.page_size);
  return page->number == number && page->flags == flags ? page : NULL;
}

// Some pages that this thread's transaction has found whole. Successive keys mostly have the same path.
static _Thread_local struct { const Page *page; size_t key_size; } checked[64];

// A leaf has depth 1. The entries must fill the end of the page exactly.
static const Page *tree_page(Map map, uint64_t number, int depth, size_t key_size) {
  const Page *page = page_at(map, number, depth == 1 ? leaf_page : branch_page);
  if (!page || depth > depth_limit || count_of(page) < 1 || page->lower % 2 || page->lower > page->upper) return NULL;
  if (checked[number % 64].page == page && checked[number % 64].key_size == key_size) return page;
  size_t end = page->upper;
  for (int index = 0; index < count_of(page); index++) {
    size_t offset = page->offsets[index];
    if (offset % 2 || offset < page->upper || offset + sizeof(Entry) > map.page_size) return NULL;
    const Entry *entry = entry_of(page, index);
    size_t size = sizeof *entry + entry->key_size;
    if (depth == 1) size += entry->flags == long_value ? sizeof(uint64_t) : size_of(entry);
    bool has_key = entry->key_size == key_size || (depth > 1 && index == 0 && entry->key_size == 0);
    if (!has_key || (depth == 1 && entry->flags > long_value) || offset + size > map.page_size) return NULL;
    end += size + size % 2;
  }
  if (end != map.page_size) return NULL;
  checked[number % 64].key_size = key_size;
  return checked[number % 64].page = page;
}

// LMDB frees the pages that a long value's header names, even if they are billions.
static const char *value_of(Map map, const Entry *entry) {
  const char *value = entry->key + entry->key_size;
  if (entry->flags != long_value) return value;
  const Page *page = page_at(map, load(value), overflow_page);
  bool fits = page && page->count * map.page_size >= sizeof *page + size_of(entry);
  return fits && page->number + page->count - 1 <= map.meta->last_page ? (const char *)(page + 1) : NULL;
}

// Each value is a count, followed by the numbers of free pages.
static bool is_free_list_whole(Map map, uint64_t number, int depth) {
  if (depth == 0) return number == UINT64_MAX;
  const Page *page = tree_page(map, number, depth, sizeof(uint64_t));
  for (int index = 0; page && index < count_of(page); index++) {
    const Entry *entry = entry_of(page, index);
    if (depth > 1) {
      if (!is_free_list_whole(map, child_of(entry), depth - 1)) return false;
      continue;
    }
    const char *list = value_of(map, entry);
    if (!list || load(list) >= size_of(entry) / 8) return false;
    for (uint64_t rest = load(list); rest > 0; rest--) {
      if (load(list + 8 * rest) < 2 || load(list + 8 * rest) > map.meta->last_page) return false;
    }
  }
  return page;
}

// The pages that lead to a key, and its value. A deletion may also merge those pages with their neighbours.
static bool is_path_whole(Map map, const void *key, bool with_neighbours) {
  uint64_t number = map.meta->trees[main_database].root;
  for (int depth = map.meta->trees[main_database].depth; depth > 0; depth--) {
    const Page *page = tree_page(map, number, depth, key_size);
    if (!page) return false;
    // Compares the same keys as LMDB, because they may be out of order.
    int low = depth > 1, found = count_of(page) - 1, order = 1;
    while (low <= found && order) {
      int middle = (low + found) / 2;
      order = memcmp(key, entry_of(page, middle)->key, key_size);
      if (order > 0) low = middle + 1;
      else found = order ? middle - 1 : middle;
    }
    if (depth == 1) return order || value_of(map, entry_of(page, found));
    for (int other = found - 1; with_neighbours && other <= found + 1; other += 2) {
      if (other < 0 || other == count_of(page)) continue;
      if (!tree_page(map, child_of(entry_of(page, other)), depth - 1, key_size)) return false;
    }
    number = child_of(entry_of(page, found));
  }
  return number == UINT64_MAX;
}
