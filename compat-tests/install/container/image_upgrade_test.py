#!/usr/bin/env python3
"""image_upgrade_test.py IMAGE ...: the entry point of each image runs in turn on one volume, and has all earlier records.

compat-tests/install/package/package_test.py builds the images and runs this.  Needs root.
"""

import os
import pathlib
import sys
import tempfile
import unittest

from harness import private_machine
from harness.timed_step import timed
from install.container.image import Image
from install.container.image_container import DATA, ImageContainer


class ImageUpgrade(unittest.TestCase):
    def test_each_image_has_the_records_of_those_before(self) -> None:
        folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory(prefix="image-")))
        volume = folder / "data"
        volume.mkdir()
        os.chown(volume, 1000, 0)
        names = sys.argv[1:]
        self.assertGreater(len(names), 1)
        for number, name in enumerate(names):
            image = Image(name)
            self.addCleanup(image.remove_containers)
            container = ImageContainer(image, {volume: DATA}, {}, folder / "broker.log")
            self.addCleanup(container.kill)
            with timed(f"start the entry point of {name}"):
                container.start()
            with timed("muir produce"):
                container.run("produce", "-t", "greetings", text=f"{name}\n").check_returncode()
            with timed("muir consume"):
                self.assertEqual(container.run("consume", "-t", "greetings", "-e").stdout.splitlines(), names[:number + 1])
            with timed("stop"):
                self.assertEqual(container.stop(), 0)


if __name__ == "__main__":
    private_machine.enter()
    unittest.main(argv=sys.argv[:1])
