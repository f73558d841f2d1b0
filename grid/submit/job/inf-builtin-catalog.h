#pragma once

#include "libinfinity/spec/inf-builtin.h"

typedef struct _InfBuiltinCatalog InfBuiltinCatalog;

InfBuiltinCatalog *inf_builtin_catalog_load (const char *directory);
void inf_builtin_catalog_free (InfBuiltinCatalog *catalog);

const InfBuiltin *inf_builtin_catalog_find (const InfBuiltinCatalog *catalog, const char *name);
char *inf_builtin_catalog_dup_title (const InfBuiltinCatalog *catalog, const char *name);
char *inf_builtin_catalog_dup_names (const InfBuiltinCatalog *catalog);
GVariant *inf_builtin_catalog_describe (const InfBuiltinCatalog *catalog, const char *language);

G_DEFINE_AUTOPTR_CLEANUP_FUNC (InfBuiltinCatalog, inf_builtin_catalog_free)
