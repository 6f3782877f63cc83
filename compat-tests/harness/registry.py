"""A client of Confluent's REST API on one connection, and small schemas."""

import base64
import http.client
import json
import ssl
from typing import Any

ENABLED = {"muir.schema.registry.enable": "true"}
CONTENT = "application/vnd.schemaregistry.v1+json"


def avro_record(name: str = "R", /, **fields: object) -> dict[str, Any]:
    """A field whose type is a list has the default null."""
    return {"type": "record", "name": name, "fields": [
        {"name": field, "type": kind, **({"default": None} if isinstance(kind, list) else {})} for field, kind in fields.items()]}


def request_for(schema: object, kind: str = "AVRO", **more: object) -> dict[str, Any]:
    return {"schema": schema if isinstance(schema, str) else json.dumps(schema), "schemaType": kind, **more}


def basic(credentials: str) -> str:
    return "Basic " + base64.b64encode(credentials.encode()).decode()


class Registry:
    def __init__(self, address: str, authorization: str = "", context: ssl.SSLContext | None = None, timeout: float = 120) -> None:
        self.connection = (http.client.HTTPSConnection(address, timeout=timeout, context=context) if context
                           else http.client.HTTPConnection(address, timeout=timeout))
        self.headers = {"Content-Type": CONTENT, **({"Authorization": authorization} if authorization else {})}

    def close(self) -> None:
        self.connection.close()

    def exchange(self, method: str, path: str, body: object = None) -> tuple[int, bytes]:
        try:
            self.connection.request(method, path, body if isinstance(body, bytes | None) else json.dumps(body).encode(), self.headers)
            response = self.connection.getresponse()
            return response.status, response.read()
        except (OSError, http.client.HTTPException):
            self.close()
            raise

    def call(self, method: str, path: str, body: object = None) -> tuple[int, Any]:
        """Returns 200 and the result, or an error code and its message."""
        status, text = self.exchange(method, path, body)
        result = json.loads(text)
        assert status == 200 or str(result["error_code"]).startswith(str(status)), result
        return (status, result) if status == 200 else (result["error_code"], result["message"])

    def must(self, method: str, path: str, body: object = None) -> Any:
        code, result = self.call(method, path, body)
        assert code == 200, f"{method} {path} {str(body)[:3000]}: {code} {result}"
        return result

    def get(self, path: str) -> Any:
        return self.must("GET", path)

    def try_add(self, subject: str, schema: object, kind: str = "AVRO", **more: object) -> tuple[int, Any]:
        return self.call("POST", f"/subjects/{subject}/versions", request_for(schema, kind, **more))

    def add(self, subject: str, schema: object, kind: str = "AVRO", **more: object) -> int:
        return int(self.must("POST", f"/subjects/{subject}/versions", request_for(schema, kind, **more))["id"])

    def problems(self, subject: str, schema: object, kind: str = "AVRO") -> list[str]:
        result = self.must("POST", f"/compatibility/subjects/{subject}/versions?verbose=true", request_for(schema, kind))
        assert result["is_compatible"] != bool(result["messages"])
        return list(result["messages"])
