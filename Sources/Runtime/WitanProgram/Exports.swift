// An application with a program needs no other import.
@_exported import WitanService
