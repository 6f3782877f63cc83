"""The schema registry, and the validation of records."""
