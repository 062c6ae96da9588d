"""The names and the security of the listeners that a seed draws, and what a dedicated controller knows of them."""

import random
from collections.abc import Callable

from .cluster import Cluster

# A name need not say anything about the protocol, and is not case-sensitive.
NAMES = {
    'client': ('CLIENT-TLS', 'EXTERNAL', 'sasl_ssl'),
    'inter_broker': ('INTERNAL', 'REPLICATION-9094', 'broker'),
    'controller': ('CONTROLPLANE-9093', 'KRAFT_QUORUM', 'SSL'),
}
# The weights favor what needs little CPU.
PROTOCOLS = {'PLAINTEXT': 12, 'SASL_PLAINTEXT': 6, 'SSL': 1, 'SASL_SSL': 1}
MECHANISMS = {'PLAIN': 3, 'OAUTHBEARER': 2, 'SCRAM-SHA-256': 1, 'SCRAM-SHA-512': 1}
MINIMAL_CONTROLLERS = 'minimal_controllers'


def draw_security(role: str, rng: random.Random) -> list[str]:
    protocol = rng.choices(list(PROTOCOLS), list(PROTOCOLS.values()))[0]
    if protocol == 'PLAINTEXT':
        return []
    lines = [f'listener {role} protocol={protocol}']
    if protocol.startswith('SASL'):
        lines[0] += f' mechanism={rng.choices(list(MECHANISMS), list(MECHANISMS.values()))[0]}'
        lines.append(f'set connections.max.reauth.ms={rng.choice((0, 0, 4000))}')
    if role == 'client' and rng.random() < 0.6:  # ACLs need authenticated clients
        lines += ['authorizer on', 'client intruder topics=t user=intruder']
    return lines


def draw_features(cluster: Cluster, stream: Callable[[str], random.Random]) -> dict[str, list[str]]:
    """Brokers have a listener of their own if its name or its security is drawn."""
    features = {}
    for role, names in NAMES.items():
        rng = stream(f'{role}_name')
        features[f'{role}_name'] = [f'listener {role} name={rng.choice(names)}'] if rng.random() < 0.6 else []
        features[f'{role}_security'] = draw_security(role, stream(f'{role}_security'))
    features[MINIMAL_CONTROLLERS] = ['controllers minimal'] if 'c' in cluster.roles else []
    return features
