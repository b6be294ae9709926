// Only the name of this target matters.
