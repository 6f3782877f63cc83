"""export_image.py CONTEXT NAME:TAG ARCHIVE FOLDER: builds the image with CONTEXT/build/muir, and writes an OCI archive.

FOLDER gets the image's database of dpkg, for the bill of materials.
"""

import hashlib
import json
import pathlib
import shutil
import sys
import tempfile

from harness.test_cache import step
from install.container import image

BUILT = "muir-release"
OCI = "application/vnd.oci.image"


def write_layout(pushed: pathlib.Path, name: str, layout: pathlib.Path) -> None:
    """buildah's own conversion to OCI would drop the health check.  Docker before 25 loads only by manifest.json."""
    blobs = layout / "blobs/sha256"
    blobs.mkdir(parents=True)

    def add(contents: bytes, kind: str) -> dict[str, object]:
        digest = hashlib.sha256(contents).hexdigest()
        (blobs / digest).write_bytes(contents)
        return {"mediaType": f"{OCI}.{kind}", "digest": f"sha256:{digest}", "size": len(contents)}

    def copy(blob: dict[str, str], kind: str) -> dict[str, object]:
        return add((pushed / blob["digest"].removeprefix("sha256:")).read_bytes(), kind)

    def path_of(blob: dict[str, object]) -> str:
        return f"blobs/{str(blob['digest']).replace(':', '/')}"

    source = json.loads((pushed / "manifest.json").read_text())
    config, layers = copy(source["config"], "config.v1+json"), [copy(layer, "layer.v1.tar+gzip") for layer in source["layers"]]
    manifest = {"schemaVersion": 2, "mediaType": f"{OCI}.manifest.v1+json", "config": config, "layers": layers}
    names = {"io.containerd.image.name": f"docker.io/library/{name}", "org.opencontainers.image.ref.name": name}
    index = {"schemaVersion": 2, "manifests": [add(json.dumps(manifest).encode(), "manifest.v1+json") | {"annotations": names}]}
    for_docker = [{"Config": path_of(config), "RepoTags": [name], "Layers": [path_of(layer) for layer in layers]}]
    for file, contents in {"oci-layout": {"imageLayoutVersion": "1.0.0"}, "index.json": index, "manifest.json": for_docker}.items():
        (layout / file).write_text(json.dumps(contents))


def main(context: str, name: str, archive: str, folder: str) -> None:
    image.make_base()
    image.build("given", BUILT, pathlib.Path(context))
    built = image.Image(BUILT)
    try:
        shutil.copytree(built.new_root() / "var/lib/dpkg", pathlib.Path(folder, "var/lib/dpkg"))
    finally:
        built.remove_containers()
    with tempfile.TemporaryDirectory() as scratch:
        pushed, layout = pathlib.Path(scratch, "pushed"), pathlib.Path(scratch, "layout")
        image.buildah("push", "--quiet", "--disable-compression=false", "--compression-format=gzip", BUILT, f"dir:{pushed}")
        write_layout(pushed, name, layout)
        step("tar", "--create", "--file", archive, "--directory", layout, *sorted(file.name for file in layout.iterdir()))


if __name__ == "__main__":
    main(*sys.argv[1:])
