"""The programs of a Kubernetes cluster, and the images of its pods.  Both are kept in the cache of the tests."""

import pathlib
import shutil

from harness.paths import COMPAT, HARNESS
from harness.test_cache import CannotPrepare, install_from_conda_forge, kafka_jars, made_once, step
from install.container.image import BASE, build, buildah, make_base

HERE = pathlib.Path(__file__).resolve().parent
KUBERNETES_VERSION = "1.34.3"
FROM_CONDA_FORGE = [*(f"kubernetes-{part}={KUBERNETES_VERSION}" for part in ("server", "node", "client")), "coredns=1.8.4"]
# These are only unpacked.  Their installation would start services, and could replace the runtime of a container engine.
FROM_DEBIAN = ["containerd", "runc", "containernetworking-plugins", "etcd-server"]
MUIR_IMAGE, KAFKA_IMAGE, PAUSE_IMAGE = "localhost/muir:test", "localhost/kafka:test", "localhost/pause:test"
MUIR_STRIMZI_IMAGE, KAFKA_STRIMZI_IMAGE = "localhost/muir-strimzi:test", "localhost/kafka-strimzi:test"


def programs() -> pathlib.Path:
    """Returns a folder with the programs in bin and usr/bin, and the network plug-ins in usr/lib/cni."""
    def make(folder: pathlib.Path) -> None:
        if not shutil.which("micromamba"):
            raise CannotPrepare("micromamba is not installed: it fetches Kubernetes from conda-forge")
        install_from_conda_forge(folder / "root", *FROM_CONDA_FORGE)
        step("apt-get", "download", *FROM_DEBIAN, cwd=folder)
        for package in folder.glob("*.deb"):
            step("dpkg", "--extract", package, folder / "root")
            package.unlink()
    return made_once(f"kubernetes-{KUBERNETES_VERSION}", [], make) / "root"


def export_images(folder: pathlib.Path) -> None:
    """Builds Muir's images with build/muir and those of the Dockerfile here, and writes one archive for each into `folder`."""
    make_base()
    build("given", "muir-kubernetes")
    build("given", "muir-strimzi", target="strimzi")
    jars = kafka_jars(HARNESS / "java")
    contexts = [f"--build-context=providers={kafka_jars(COMPAT / 'plugins/strimzi')}", f"--build-context=scripts={HERE / 'kafka_scripts'}"]
    for stage in "kafka", "kafka-strimzi", "pause":
        buildah("build", "--isolation", "chroot", "--pull-never", "--layers", "--build-arg", f"BASE={BASE}", "--target", stage,
                *contexts, "--file", HERE / "Dockerfile", "--tag", stage, jars)
    for name, image in (("muir-kubernetes", MUIR_IMAGE), ("muir-strimzi", MUIR_STRIMZI_IMAGE), ("kafka", KAFKA_IMAGE),
                        ("kafka-strimzi", KAFKA_STRIMZI_IMAGE), ("pause", PAUSE_IMAGE)):
        buildah("push", "--quiet", name, f"docker-archive:{folder / name}.tar:{image}")
