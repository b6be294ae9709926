// Reports of properties contain tokens of choices, and users can shrink cases of their own.
@_exported import WitanShrinking
