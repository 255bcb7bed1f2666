-- The functions for tables of rows, without the catalogue's tables. A node of 0.1.3 would create them with
-- its first table, and let every role call them.
{catalogue_functions}
