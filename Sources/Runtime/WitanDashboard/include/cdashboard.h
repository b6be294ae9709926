#pragma once

/// The text of a file in the folder Assets, or NULL if there is none of this name.
const char *_Nullable witan_asset(const char *_Nonnull name);
