"""The swarm's one expected failure. Delete this file when the fault is fixed.

A dedicated controller connects to the brokers to compare their logs and to learn their disk sizes. With only the settings that Kafka's
controllers need, it cannot do so unless the brokers have a PLAINTEXT listener.
"""
import re
from collections.abc import Sequence

from .listeners import MINIMAL_CONTROLLERS
from .plan import Plan

REASON = 'a dedicated controller cannot connect to secured brokers'
# These must fail: the first by the balancer, the second by an election.
SEEDS = (11, 84)
NO_DISK_SIZES = re.compile(r'C13: .* not finished: balancer\d+$')
NO_LEADER = re.compile(r'C16: .* has leader -1 |C17: no write to probe-')
# What follows if a partition never gets a leader. Lost or duplicated records are not excused.
CONSEQUENCES = re.compile(r'C11: |C13: |C18: |C21: .*drain')


def is_affected(plan: Plan) -> bool:
    features = plan.features.keys()
    has_plaintext_listener = (not features & {'client_security', 'sasl_and_acls'}
                              or ('inter_broker_name' in features and 'inter_broker_security' not in features))
    return MINIMAL_CONTROLLERS in features and not has_plaintext_listener


def explains(plan: Plan, violations: Sequence[str], history: str) -> bool:
    """Whether the violations are all symptoms of the fault. The caller confirms that the seed passes without MINIMAL_CONTROLLERS."""
    symptoms = [NO_LEADER]
    if re.search(r'The disks of broker \d+ are unknown', history):
        symptoms.append(NO_DISK_SIZES)
    if any(' has leader -1 ' in violation for violation in violations):
        symptoms.append(CONSEQUENCES)
    return is_affected(plan) and all(any(symptom.match(violation) for symptom in symptoms) for violation in violations)
