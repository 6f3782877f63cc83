"""Certificate revocation lists, made by `openssl ca`."""

import pathlib
import tempfile

from harness.security.certificates import run

EXPIRED = ("-crl_lastupdate", "20200101000000Z", "-crl_nextupdate", "20200201000000Z")


def revocation_list(authority: pathlib.Path, *revoked: pathlib.Path, is_expired: bool = False, is_delta: bool = False) -> str:
    """Returns PEM text.  The key of the authority is beside its certificate, and ends with .key."""
    with tempfile.TemporaryDirectory() as name:
        folder = pathlib.Path(name)
        (folder / "index").touch()
        (folder / "ca.cnf").write_text(f"[ca]\ndefault_ca=own\n[own]\ndatabase={folder}/index\ndefault_md=sha256\nunique_subject=no\n"
                                       "[delta]\n2.5.29.27=critical,ASN1:INTEGER:1\n")
        command = ["openssl", "ca", "-config", folder / "ca.cnf", "-cert", authority, "-keyfile", authority.with_suffix(".key")]
        for certificate in revoked:
            run(*command, "-revoke", certificate)
        return str(run(*command, "-gencrl", *(EXPIRED if is_expired else ("-crldays", "30")), *(("-crlexts", "delta") if is_delta else ())))
