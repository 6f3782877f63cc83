#!/usr/bin/env python3
# test compat/strimzi/storage-forms tier=deep seconds=300
"""The forms of arguments that kafka-storage takes.  With --with-kafka, Apache Kafka's tool must give the same results."""

import pathlib
import tempfile
import unittest

from plugins.strimzi.storage_tool import KINDS, SETTINGS, UNITTEST_ARGUMENTS, run_all

DIRECTORY = "AAAAAAAAAAEAAAAAAAAAAQ"
HAS_ID = "cluster.id=ID\n"
FORMAT = "format -c FILE -t ID"
SCRAM = f"{FORMAT} -s -S=SCRAM-SHA-256="
# The arguments, and a part of the output or of meta.properties.  None: the tool fails.
FORMS = {
    "format -t=ID -r=4.3-IV0 -c=FILE -g -s": "metadata.version 4.3-IV0",
    "format -c=FILE -t=ID -s": HAS_ID,
    "format -cFILE -tID -s": HAS_ID,
    "format -c FILE -t=-ID -s": "cluster.id=-ID\n",
    "format -c FILE -t=--st -s": "cluster.id=--st\n",
    "format -c FILE -t -123 -s": "cluster.id=-123\n",
    "format --config=FILE --cluster-id=-ID --standalone": "cluster.id=-ID\n",
    "format --co FILE --cl ID --stand": HAS_ID,
    "format --conf=FILE --cluster=ID --n --ig": HAS_ID,
    "format -c FILE --c ID -s": None,
    "format -c missing -c FILE -t A -t ID -s -s": HAS_ID,
    "format -c FILE -sgt ID": HAS_ID,
    "format -c FILE -sgtID": HAS_ID,
    "format -c FILE -s -t": None,
    "form -c FILE -t ID -s": HAS_ID,
    "f -c FILE -t ID -s": None,
    "format --he": "--add-scram",
    f"{FORMAT} -s=true": None,
    f"{FORMAT} -s --": HAS_ID,
    f"{FORMAT} -s --colour": None,
    f"{FORMAT} -s -r 3.9 -r=4.0": "metadata.version 4.0-IV3",
    f"{FORMAT} -s --rel=4.0.1": "metadata.version 4.0-IV3",
    f"{FORMAT} -s -f=transaction.version=+1": "'transaction.version', featureLevel=1",
    f"{FORMAT} -s -ftransaction.version=0 --feat transaction.version=1": "'transaction.version', featureLevel=1",
    f"{FORMAT} -s -f transaction.version=+-1": None,
    f"{FORMAT} -s -f group.version=0,share.version=0": None,
    f"{FORMAT} -I=+1@localhost:+9093:{DIRECTORY},": f"directory.id={DIRECTORY}",
    f"{FORMAT} -I x --in \t1@localhost:9093:{DIRECTORY}==\t": f"directory.id={DIRECTORY}",
    f"{FORMAT} -I=": None,
    f"{SCRAM}[name=a,password=b,]": "name='a'",
    f"{SCRAM}[name=a,password=b,,]": "name='a'",
    f"{SCRAM}[name=a,,password=b]": None,
    f"{SCRAM}[,name=a,password=b]": None,
    f"{SCRAM}[,]": None,
    f'{SCRAM}[name="a",password=b=c,iterations=+5000]': "iterations=5000",
    f"{SCRAM}[name=a,salt=YQ,saltedpassword=YWI]": "name='a'",
    f"{SCRAM}[name=a,password=b,salt=YQ=]": None,
    f"{SCRAM}[name=a,password=b,salt=YWJjZ]": None,
    f"{SCRAM}[name=a,password=b] --add SCRAM-SHA-512=[name=c,password=d]": "name='c'",
    "v -r=3.9 --rel=4.0": "metadata.version=25 (4.0)\n",
    "r": "",
    "feature-dependencies -f=eligible.leader.replicas.version=1 --feat metadata.version=20 -f group.version=1":
        "eligible.leader.replicas.version=1 requires:\n    metadata.version=23 (4.0-IV1)\n"
        "metadata.version=20 (3.8-IV0) has no dependencies.\ngroup.version=1 has no dependencies.\n",
    "feature-dependencies -f group.version=9": None,
    "feature-dependencies -f metadata.version=1": None,
    "feature-dependencies -f colour=1": None,
}


class StorageFormsTest(unittest.TestCase):
    def test_each_form_has_its_result(self) -> None:
        for kind in KINDS:
            folder = pathlib.Path(self.enterContext(tempfile.TemporaryDirectory()))
            for number in range(len(FORMS)):
                (folder / f"{number}.properties").write_text(f"{SETTINGS}log.dirs={folder}/{number}\n")
            runs = [form.replace("FILE", f"{folder}/{number}.properties") for number, form in enumerate(FORMS)]
            outcomes = run_all(kind, folder, runs, {})
            for number, (form, expected) in enumerate(FORMS.items()):
                status, output = outcomes[number]
                written = "".join(path.read_text() for path in folder.glob(f"{number}/meta.properties"))
                with self.subTest(kind=kind, form=form):
                    self.assertEqual(status, int(expected is None), output)
                    self.assertIn(expected or "", output + written)
            print(f"{kind}: {len(FORMS)} forms")


if __name__ == "__main__":
    unittest.main(argv=UNITTEST_ARGUMENTS)
