# An S3 server (moto) on a free loopback port that verifies signatures and permissions. Takes a folder of buckets of
# files. Prints one JSON line with its port and two key pairs: one that may read the buckets, and one without
# permissions. The bucket "public" allows anonymous reads. Exits when stdin closes.

import json
import logging
import os
import sys
from pathlib import Path

import boto3
from moto import settings
from moto.core.authorization import ActionAuthenticatorMixin
from moto.s3.responses import S3Response
from moto.server import ThreadedMotoServer

logging.getLogger("werkzeug").setLevel(logging.ERROR)
# Listing pages are short, so that tests cover pagination with few objects.
os.environ["MOTO_S3_DEFAULT_MAX_KEYS"] = "100"
require_permission = S3Response._authenticate_and_authorize_s3_action


def require_permission_of_those_who_sign(self, *args, **kwargs):
    # moto has already checked an unsigned request against the ACL, but would then reject it for the missing
    # signature.
    if "Authorization" in self.headers:
        require_permission(self, *args, **kwargs)


S3Response._authenticate_and_authorize_s3_action = require_permission_of_those_who_sign
server = ThreadedMotoServer(ip_address="127.0.0.1", port=0, verbose=False)
server.start()
_, port = server.get_host_and_port()


def client(service):
    return boto3.client(
        service,
        endpoint_url=f"http://127.0.0.1:{port}",
        region_name="us-east-1",
        aws_access_key_id="setup",
        aws_secret_access_key="setup",
    )


def keys_of(user, statement):
    iam = client("iam")
    iam.create_user(UserName=user)
    if statement:
        policy = {"Version": "2012-10-17", "Statement": statement}
        iam.put_user_policy(UserName=user, PolicyName="all", PolicyDocument=json.dumps(policy))
    pair = iam.create_access_key(UserName=user)["AccessKey"]
    return {"accessKeyId": pair["AccessKeyId"], "secretAccessKey": pair["SecretAccessKey"]}


s3 = client("s3")
for bucket in Path(sys.argv[1]).iterdir():
    s3.create_bucket(Bucket=bucket.name)
    acl = {"ACL": "public-read"} if bucket.name == "public" else {}
    for file in (one for one in bucket.rglob("*") if one.is_file()):
        s3.put_object(Bucket=bucket.name, Key=str(file.relative_to(bucket)), Body=file.read_bytes(), **acl)

said = {
    "port": port,
    "reader": keys_of("reader", [{"Effect": "Allow", "Action": "s3:*", "Resource": "*"}]),
    "stranger": keys_of("stranger", []),
}
settings.INITIAL_NO_AUTH_ACTION_COUNT = 0
ActionAuthenticatorMixin.request_count = 0
print(json.dumps(said), flush=True)
sys.stdin.read()
