"""Credentials, their providers, and the errors of the server."""

import json
import os

import pytest
from fixtures import built, eventually, eventually_equal

from .mock_aws import TOKEN
from .sink import JSON, sink_to, stored_records

pytestmark = [
    pytest.mark.shards(1),
    pytest.mark.builds('objects_test'),
    pytest.mark.connectors,
    pytest.mark.asan,
    pytest.mark.tsan,
]

ROLE = 'arn:aws:iam::123456789012:role/writer'
PROVIDERS = {
    'instance': 'software.amazon.awssdk.auth.credentials.InstanceProfileCredentialsProvider',
    'container': 'software.amazon.awssdk.auth.credentials.ContainerCredentialsProvider',
    'profile': 'software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider',
    'web': 'com.amazonaws.auth.WebIdentityTokenCredentialsProvider',
    'role': 'io.confluent.connect.s3.auth.AwsAssumeRoleCredentialsProvider',
}


def test_rejection_names_the_cause(worker, bucket):
    valid = sink_to(bucket, {**JSON, 'connector.class': 'S3Sink'})
    assert 'NoSuchBucket' in worker.rejection(valid | {'s3.bucket.name': 'absent'})
    assert 'SignatureDoesNotMatch' in worker.rejection(
        valid | {'aws.access.key.id': bucket.server.access_key, 'aws.secret.access.key': 'wrong'}
    )
    assert 'parquet.codec is' in worker.rejection(valid | {'parquet.codec': 'lzo'})


def test_object_store_keeps_its_contract(minio, sandbox):
    minio.create_bucket('contract')
    env = {
        name: value
        for name, value in {**os.environ, **minio.env, 'STORE_ENDPOINT': minio.url}.items()
        if value is not None
    }
    output = sandbox.run(
        [
            built('src/objects/objects_test'),
            '--gtest_also_run_disabled_tests',
            '--gtest_filter=RealServerTest.DISABLED_S3*',
        ],
        env=env,
    )
    assert '[  PASSED  ] 1 test' in output


@pytest.fixture
def write_with(aws, minio, start_worker, topics, bucket, tmp_path):
    """write_with(provider) stores a record. Every provider of the worker leads to the mock, or to this test's files."""
    token, keys, config = (tmp_path / name for name in ('token', 'keys', 'config'))
    token.write_text(f'{TOKEN}\n')
    keys.write_text(
        json.dumps({'Version': 1, 'AccessKeyId': minio.access_key, 'SecretAccessKey': minio.secret_key}, indent=2)
    )
    config.write_text(f'[default]\ncredential_process = cat "{keys}"\n')
    worker = start_worker(
        env=minio.env
        | {
            'AWS_CONFIG_FILE': config,
            'AWS_EC2_METADATA_SERVICE_ENDPOINT': aws.url,
            'AWS_EC2_METADATA_DISABLED': None,
            'AWS_CONTAINER_CREDENTIALS_FULL_URI': f'{aws.url}/container',
            'AWS_CONTAINER_CREDENTIALS_RELATIVE_URI': None,
            'AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE': token,
            'AWS_ENDPOINT_URL_STS': aws.url,
            'AWS_WEB_IDENTITY_TOKEN_FILE': token,
            'AWS_ROLE_ARN': ROLE,
        }
    )

    def write(provider):
        topics['t'].write([1])
        worker.create(
            'sink',
            sink_to(
                bucket,
                {
                    **JSON,
                    's3.credentials.provider.class': PROVIDERS[provider],
                    's3.credentials.provider.sts.role.arn': ROLE,
                },
            ),
        )
        eventually_equal(lambda: stored_records(bucket), ['1'])

    return write


@pytest.mark.parametrize('provider', ['instance', 'container', 'web'])
def test_temporary_credentials_are_refreshed(write_with, aws, topics, provider):
    write_with(provider)
    issued = aws.issued[provider]

    def issued_after_a_write():
        topics['t'].write([1])
        return aws.issued[provider]

    eventually(issued_after_a_write, lambda count: count > issued)


def test_credentials_come_from_a_profiles_process(write_with):
    write_with('profile')


def test_role_is_assumed(write_with, aws):
    write_with('role')
    assert aws.issued['role'] > 0
