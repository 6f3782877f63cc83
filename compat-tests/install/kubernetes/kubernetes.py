"""A Kubernetes cluster of one node, in namespaces that end with the test.  Needs root.

It has containerd, kube-proxy and CoreDNS.  Its network does not enforce policies, and its pods have no limits.
"""

import json
import os
import pathlib
import secrets
import signal
import socket
import subprocess
import sys
import tempfile

from harness.polling import eventually
from harness.test_cache import step
from harness.timed_step import timed
from install.kubernetes import downloads

FOLDER_VARIABLE = "MUIR_KUBERNETES_FOLDER"
UNSHARE = ["unshare", "--net", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child", "--mount-proc"]
NODE_ADDRESS, POD_NETWORK, SERVICE_NETWORK = "10.200.0.1", "10.201.0.0/24", "10.202.0.0/24"
RUNTIME_SOCKET = "/run/containerd/containerd.sock"
SECONDS_MAX = 300
# The kubelet would set these for the whole machine.  It gets files that already have its values.
KERNEL_SETTINGS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1_000_000, "kernel/keys/root_maxbytes": 25_000_000}
CONTAINERD = """\
version = 2
root = "{folder}/containerd"
disabled_plugins = ["io.containerd.internal.v1.opt"]
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{pause_image}"
disable_cgroup = true
disable_apparmor = true
restrict_oom_score_adj = true
cni = {{ bin_dir = "{programs}/usr/lib/cni", conf_dir = "{folder}/network" }}
"""
COREDNS = f""".:53 {{
  bind {NODE_ADDRESS}
  kubernetes cluster.local {{
    kubeconfig kubeconfig test
  }}
}}
"""


def enter(with_kafka: bool) -> pathlib.Path:
    """Runs this program again in namespaces of its own, and exits with its status.  There it returns a folder with the images."""
    if FOLDER_VARIABLE in os.environ and os.getpid() == 1:
        return pathlib.Path(os.environ[FOLDER_VARIABLE])
    if os.getuid() != 0:
        sys.exit("only root can run a Kubernetes node")
    with tempfile.TemporaryDirectory(prefix="kubernetes-") as folder:
        with timed("fetch Kubernetes, and build the images"):
            downloads.programs()
            downloads.helm()
            downloads.export_images(pathlib.Path(folder), with_kafka)
        signal.signal(signal.SIGINT, lambda *_: None)  # After Ctrl-C the test still has to remove its containers.
        sys.exit(subprocess.run([*UNSHARE, sys.executable, *sys.argv], env={**os.environ, FOLDER_VARIABLE: folder}, check=False).returncode)


def kubectl(*words: object) -> str:
    return str(step("kubectl", *words, seconds=2 * SECONDS_MAX))


def kubectl_succeeds(*words: str) -> bool:
    return subprocess.run(["kubectl", *words], capture_output=True, timeout=SECONDS_MAX, check=False).returncode == 0


def apply(manifests: str) -> None:
    subprocess.run(["kubectl", "apply", "--filename=-"], input=manifests, text=True, stdout=subprocess.DEVNULL, check=True)


class Cluster:
    """Owns the processes of the cluster.  After `start`, this process has kubectl, and resolves names as a pod does."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.programs = downloads.programs()
        self.processes: dict[str, subprocess.Popen[bytes]] = {}

    def start(self) -> None:
        os.environ["PATH"] = f"{self.programs}/bin:{self.programs}/usr/bin:{self.programs}/usr/sbin:{os.environ['PATH']}"
        os.environ |= {"KUBECONFIG": str(self.folder / "kubeconfig"), "KUBECACHEDIR": str(self.folder / "kubectl"),
                       "HELM_CACHE_HOME": str(self.folder / "helm")}
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]
        self.isolate()
        self.start_control_plane()
        self.start_runtime()
        self.start_node()
        self.replace("/etc/resolv.conf", f"nameserver {NODE_ADDRESS}\nsearch default.svc.cluster.local svc.cluster.local cluster.local\n"
                                         "options ndots:5\n")

    def stop(self) -> None:
        """Removes the control groups of the containers.  Everything else ends with the namespaces."""
        for process in self.processes.values():
            process.kill()
        if "containerd" not in self.processes:  # /run may still be the machine's, with containers of others.
            return
        runc = ["runc", "--root", "/run/containerd/runc/k8s.io"]
        for container in step(*runc, "list", "--quiet").split():
            step(*runc, "delete", "--force", container)

    def add_volumes(self, count: int, owner: int) -> list[pathlib.Path]:
        """Adds empty volumes for the claims of a StatefulSet, and returns their folders."""
        paths = [pathlib.Path(tempfile.mkdtemp(prefix="volume-", dir=self.folder)) for _ in range(count)]
        for path in paths:
            os.chown(path, owner, owner)
            apply(json.dumps({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": secrets.token_hex(4)}, "spec": {
                "capacity": {"storage": "20Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(path)}}}))
        return paths

    def isolate(self) -> None:
        socket.sethostname("node")
        step("ip", "link", "set", "lo", "up")
        step("ip", "address", "add", NODE_ADDRESS, "dev", "lo")
        step("ip", "route", "add", SERVICE_NETWORK, "dev", "lo", "src", NODE_ADDRESS)
        for folder in "/run", "/var/lib", "/var/log":
            step("mount", "--types", "tmpfs", "tmpfs", folder)
        for name, value in KERNEL_SETTINGS.items():
            self.replace(f"/proc/sys/{name}", f"{value}\n")
        step("mount", "--make-rshared", "/")

    def start_control_plane(self) -> None:
        token = secrets.token_hex(16)
        self.write("tokens", f"{token},test,test,system:masters\n")
        self.write_json("kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "test", "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": f"https://{NODE_ADDRESS}:6443",
                                                      "certificate-authority": str(self.folder / "apiserver.crt")}}]})
        step("openssl", "genrsa", "-out", self.folder / "accounts.key", "2048")
        self.run("etcd", "--data-dir=/var/lib/etcd")
        self.run("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", "--cert-dir=.", "--token-auth-file=tokens",
                 "--authorization-mode=RBAC",
                 f"--advertise-address={NODE_ADDRESS}", f"--service-cluster-ip-range={SERVICE_NETWORK}",
                 "--service-account-issuer=https://kubernetes.default.svc", "--service-account-key-file=accounts.key",
                 "--service-account-signing-key-file=accounts.key", "--kubelet-preferred-address-types=InternalIP")
        eventually("the API server is ready", lambda: kubectl_succeeds("get", "--raw", "/readyz"), SECONDS_MAX)
        options = ["--kubeconfig=kubeconfig", "--leader-elect=false", "--secure-port=0"]
        self.run("kube-controller-manager", *options, "--root-ca-file=apiserver.crt")
        self.run("kube-scheduler", *options)

    def start_runtime(self) -> None:
        (self.folder / "network").mkdir()
        self.write_json("network/pods.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [
            {"type": "ptp", "ipam": {"type": "host-local", "subnet": POD_NETWORK, "routes": [{"dst": "0.0.0.0/0"}]}}]})
        settings = CONTAINERD.format(folder=self.folder, programs=self.programs, pause_image=downloads.PAUSE_IMAGE)
        self.run("containerd", "--config", self.write("containerd.toml", settings))
        eventually("containerd listens", pathlib.Path(RUNTIME_SOCKET).exists, SECONDS_MAX)
        for archive in self.folder.glob("*.tar"):
            step("ctr", "--namespace", "k8s.io", "images", "import", archive)

    def start_node(self) -> None:
        settings = self.write_json("kubelet.yaml", {
            "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
            "containerRuntimeEndpoint": f"unix://{RUNTIME_SOCKET}", "cgroupsPerQOS": False, "enforceNodeAllocatable": [],
            "failSwapOn": False, "oomScoreAdj": 0, "evictionHard": {"nodefs.available": "0%"}, "imageGCHighThresholdPercent": 100,
            "volumePluginDir": "/var/lib/kubelet/volume-plugins", "clusterDomain": "cluster.local", "clusterDNS": [NODE_ADDRESS],
            "resolvConf": "", "authorization": {"mode": "AlwaysAllow"},
            "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}}})
        self.run("kubelet", "--kubeconfig=kubeconfig", f"--config={settings}", f"--node-ip={NODE_ADDRESS}",
                 f"--root-dir={self.folder}/kubelet")
        self.run("kube-proxy", "--kubeconfig=kubeconfig", "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
                 "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0")
        self.run("coredns", "-conf", self.write("Corefile", COREDNS))
        eventually("the node is ready", lambda: kubectl_succeeds("wait", "--for=condition=Ready", "node/node"), SECONDS_MAX)
        eventually("pods can be created", lambda: kubectl_succeeds("get", "serviceaccount", "default"), SECONDS_MAX)

    def run(self, name: str, *arguments: object) -> None:
        with open(self.folder / f"{name}.log", "wb") as log:
            self.processes[name] = subprocess.Popen([name, *map(str, arguments)], cwd=self.folder, stdin=subprocess.DEVNULL,
                                                    stdout=log, stderr=log)

    def write(self, name: str, text: str) -> pathlib.Path:
        (self.folder / name).write_text(text, encoding="ascii")
        return self.folder / name

    def write_json(self, name: str, value: object) -> pathlib.Path:
        return self.write(name, json.dumps(value))

    def replace(self, path: str, text: str) -> None:
        """Gives a file other contents, in these namespaces only."""
        step("mount", "--bind", self.write(pathlib.PurePath(path).name, text), path)
