"""The programs of a Kubernetes cluster, and the images of its pods.  Both are kept in the cache of the tests."""

import pathlib
import platform
import shutil
import urllib.request
import zipfile

from harness.paths import COMPAT, HARNESS
from harness.test_cache import CannotPrepare, expect_sha256, install_from_conda_forge, kafka_jars, made_once, step
from install.container.image import BASE, build, buildah, make_base

HERE = pathlib.Path(__file__).resolve().parent
KUBERNETES_VERSION = "1.34.3"
FROM_CONDA_FORGE = [*(f"kubernetes-{part}={KUBERNETES_VERSION}" for part in ("server", "node", "client")), "coredns=1.8.4"]
# These are only unpacked.  Their installation would start services, and could replace the runtime of a container engine.
FROM_DEBIAN = ["containerd", "runc", "containernetworking-plugins", "etcd-server"]
HELM_VERSION = "4.2.0"
HELM_PACKAGE = f"kubernetes-helm-{HELM_VERSION}-h519d9b9_0"
HELM_SHA256 = "3ffe57d53a8e727ac8c896efad0c2cd334bda2aa9d79332a0b63beccbbff693b"
MUIR_IMAGE, KAFKA_IMAGE, PAUSE_IMAGE = "localhost/muir:test", "localhost/kafka:test", "localhost/pause:test"
USER_OF_IMAGES = 1000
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


def helm() -> pathlib.Path:
    """Returns the program helm.  Its package has no dependencies, so it needs no micromamba, but tar and zstd."""
    def make(folder: pathlib.Path) -> None:
        if platform.machine() != "x86_64":
            raise CannotPrepare(f"the package of helm is for x86_64, not for {platform.machine()}")
        url, package = f"https://conda.anaconda.org/conda-forge/linux-64/{HELM_PACKAGE}.conda", folder / "package.zip"
        try:
            with urllib.request.urlopen(url, timeout=300) as response:
                package.write_bytes(response.read())
        except OSError as failure:
            raise CannotPrepare(f"failed to fetch {url}: {failure}") from failure
        expect_sha256(package, HELM_SHA256)
        with zipfile.ZipFile(package) as archive:
            files = pathlib.Path(archive.extract(f"pkg-{HELM_PACKAGE}.tar.zst", folder))
        step("tar", "--extract", "--zstd", "--no-same-owner", "--file", files, "--directory", folder, "bin/helm")
        files.unlink()
        package.unlink()
    return pathlib.Path(made_once(f"helm-{HELM_VERSION}", [], make)) / "bin/helm"


def export_images(folder: pathlib.Path, with_kafka: bool) -> None:
    """Builds Muir's images with build/muir and those of the Dockerfile here, and writes one archive for each into `folder`."""
    make_base()
    build("given", "muir-kubernetes")
    images = {"muir-kubernetes": MUIR_IMAGE, "pause": PAUSE_IMAGE}
    stages, context = ["pause"], [str(HERE)]
    if with_kafka:
        build("given", "muir-strimzi", target="strimzi")
        images |= {"muir-strimzi": MUIR_STRIMZI_IMAGE, "kafka": KAFKA_IMAGE, "kafka-strimzi": KAFKA_STRIMZI_IMAGE}
        stages += ["kafka", "kafka-strimzi"]
        context = [f"--build-context=providers={kafka_jars(COMPAT / 'plugins/strimzi')}",
                   f"--build-context=scripts={HERE / 'kafka_scripts'}", str(kafka_jars(HARNESS / "java"))]
    for stage in stages:
        buildah("build", "--isolation", "chroot", "--pull-never", "--layers", "--build-arg", f"BASE={BASE}", "--target", stage,
                "--file", HERE / "Dockerfile", "--tag", stage, *context)
    for name, image in images.items():
        buildah("push", "--quiet", name, f"docker-archive:{folder / name}.tar:{image}")
