"""Tests of the plug-in classes that Muir has built in."""
