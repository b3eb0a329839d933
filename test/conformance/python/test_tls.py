"""With TLS and a password, python-etcd3 sends its token twice in each call. Its own tests never use TLS."""
import subprocess

import etcd3
import pytest

URL = "https://localhost:2379"


@pytest.fixture
def certificate(tmp_path):
    """Starts a member with TLS and the user root, and gives the path of its certificate."""
    cert, key = str(tmp_path / "tls.crt"), str(tmp_path / "tls.key")
    subject = ["-subj", "/CN=localhost", "-addext", "subjectAltName=DNS:localhost,IP:127.0.0.1"]
    subprocess.check_call(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-out", cert, "-keyout", key, *subject])
    flags = [f"--listen-client-urls={URL}", f"--advertise-client-urls={URL}", f"--cert-file={cert}", f"--key-file={key}"]
    member = subprocess.Popen(["etcd", *flags], cwd=tmp_path, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert any(b"ready to serve client requests" in line for line in member.stdout)
    for command in ["user add root:secret", "user grant-role root root", "auth enable"]:
        subprocess.check_call(["etcdctl", f"--endpoints={URL}", f"--cacert={cert}", *command.split()])
    yield cert
    member.kill()


def test_login_over_tls(certificate):
    client = etcd3.client(ca_cert=certificate, user="root", password="secret")
    events, cancel = client.watch("key")
    client.put("key", "value", lease=client.lease(60))
    assert client.get("key")[0] == b"value"
    assert next(events).value == b"value"
    cancel()
