"""The everyday commands with one profile: SASL_SSL, few ACLs, and HTTPS with logins through the proxy."""

import json

from deployment import acls
from deployment.traffic import CLICKS, ORDERS
from fixtures.terminal import Terminal


def test_one_profile_reaches_all_servers(production, tmp_path):
    topic = production.create_topic('terminal.prices')
    rights = [*acls.console_viewer(ORDERS), ('topic', topic, 'READ WRITE')]
    settings = production.cluster.java_config(user=production.add_user('수아', rights)) | production.registry_settings
    settings['connect.basic.auth.user.info'] = settings['basic.auth.user.info']
    terminal = Terminal(tmp_path, KAFKA_OPTS=production.network.jvm_options)
    file = production.cluster.properties_file(settings)
    terminal.run(f'dohle profile add 운영 --command-config {file} --connect {production.connect.url}')

    orders = terminal.run(
        f"""dohle consume {ORDERS} --tail 2 --follow --max-messages 3 --filter 'value.고객 = "김민준"'"""
    )
    assert [json.loads(line)['고객'] for line in orders.splitlines()] == ['김민준'] * 3
    assert 'No permission' in terminal.failure(f'dohle consume {CLICKS}')
    terminal.run(f'dohle schemas register {topic}-value -', '"long"')
    terminal.run(f'echo 350 | dohle produce {topic}')
    record = terminal.json(f'dohle consume {topic}')
    assert (record['value'], record['value_format']) == (350, 'schema')
    assert terminal.json('dohle connectors plugins') == production.connect.get('/connector-plugins')
    status = json.loads(terminal.attempt('dohle status --json --wait 0s').stdout)
    assert status['brokers'] == 3
    # Other tests ask for missing topics, and leave groups with lag in topics that this user may not read.
    assert {gap['part'] for gap in status['gaps']} <= {'awaited_topics', 'group_lag', 'connector_wait'}
    assert not {'registry_down', 'connect_unreachable'} & {problem['kind'] for problem in status['problems']}
    production.delete_topic(topic)
