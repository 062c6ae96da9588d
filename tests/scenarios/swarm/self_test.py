"""The swarm's draw stays within its fault budget, and its checkers accept and reject histories written by hand."""

import re
import unittest

from ..checkers import CHECKERS
from ..checkers.budget import views
from ..checkers.history import History
from ..checkers.self_test import T, ack, event, final
from . import incidents, listeners, plan, releases, workloads
from .cluster import TOPOLOGIES

S = 1_000_000
PLANS = [plan.draw(seed) for seed in range(500)]


def budget(durable=True, unclean=('u',), brokers=(1, 2, 3)):
    return event(
        0,
        'runner',
        'budget',
        brokers=brokers,
        controllers=[1, 2, 3],
        durable=durable,
        unclean=unclean,
        transactional=[],
        resume=12,
    )


def judged(name, *lines):
    return CHECKERS[name].check(views(History(lines))(name))


class Draw(unittest.TestCase):
    def test_every_feature_and_topology_is_drawn(self):
        kinds = {plan.kind_of(label) for drawn in PLANS for label in drawn.features}
        self.assertLessEqual({*incidents.FAULTS, *workloads.WORKLOADS, 'sick_broker', 'harmless'}, kinds)
        self.assertEqual({','.join(drawn.cluster.roles) for drawn in PLANS}, set(TOPOLOGIES))

    def test_every_release_is_drawn(self):
        lines = {line for drawn in PLANS for line in drawn.features.get('release', ())}
        self.assertEqual(lines, {f'release {release}' for release in releases.RELEASES})

    def test_switching_a_feature_off_changes_no_other(self):
        for drawn in PLANS[:20]:
            for label in drawn.features:
                rest = [line for line in drawn.text().splitlines() if '#' in line and not line.endswith(f'# {label}')]
                self.assertEqual([line for line in drawn.text([label]).splitlines() if '#' in line], rest)

    def test_copies_are_destroyed_on_one_node_at_most(self):
        for drawn in PLANS:
            kinds = 'rot|replace|lose|restore' if drawn.cluster.durable else 'rot|replace|lose|restore|power'
            nodes = {
                int(node) for on in re.findall(rf'fault (?:{kinds}) on=(\S+)', drawn.text()) for node in on.split(',')
            }
            self.assertLessEqual(len(nodes), 1)
            if not drawn.cluster.replicated:
                self.assertNotRegex(drawn.text(), r'fault rot|fault replace on=1 directories=\S*data')
                self.assertTrue(drawn.cluster.durable or 'fault power' not in drawn.text())


class Listeners(unittest.TestCase):
    def test_the_first_100_seeds_draw_each_name_and_security_for_each_role(self):
        text = ''.join(drawn.text() for drawn in PLANS[1:101] if len(drawn.cluster.brokers) > 1)
        security = [
            *(f'protocol={name}' for name in listeners.PROTOCOLS if name != 'PLAINTEXT'),
            *(f'mechanism={name}' for name in listeners.MECHANISMS),
        ]
        missing = [
            (role, choice)
            for role, names in listeners.NAMES.items()
            for choice in [*security, *(f'name={name}' for name in names)]
            if not re.search(f'listener {role} .*{choice} ', text)
        ]
        self.assertEqual(missing, [])
        self.assertEqual({','.join(drawn.cluster.roles) for drawn in PLANS[1:101]}, set(TOPOLOGIES))
        self.assertTrue(
            any('authorizer on' in drawn.text() and 'controllers minimal' in drawn.text() for drawn in PLANS[1:101])
        )


class SurvivingCopy(unittest.TestCase):
    @staticmethod
    def judge(*copies, events=()):
        replicas = [
            event(200, 'world', 'replica', tp=T, of=node, records=records) for node, records in enumerate(copies)
        ]
        return judged('C22', budget(), ack('p1-1', 0), *events, *replicas)

    def test_one_copy_is_enough(self):
        self.assertFalse(self.judge([], [[0, 'p1-1']], []))
        self.assertTrue(self.judge([], [], []))

    def test_another_record_at_the_offset_is_no_copy(self):
        self.assertTrue(self.judge([[0, 'p1-2']], [], []))

    def test_a_record_that_was_read_is_committed(self):
        self.assertTrue(self.judge([[0, 'p1-1']], events=[event(20, 'r', 'poll', tp=T, r=[[1, 'p1-2', 0]])]))

    def test_delete_records_excuses_the_loss(self):
        self.assertFalse(self.judge([], events=[event(20, 'a', 'trim', tp=T, o=1, end=1)]))


class RemovedObjects(unittest.TestCase):
    def test_only_a_recorded_deletion_or_another_object_excuses_a_removal(self):
        removed = event(100, 'world', 'removed', tp=T, records=[[0, 'p1-1']])
        self.assertTrue(judged('C26', budget(unclean=(T[0],)), removed))
        self.assertTrue(judged('C26', budget(), removed, event(200, 'world', 'remote', tp=T, records=[[0, 'p1-2']])))
        self.assertFalse(judged('C26', budget(), removed, event(200, 'world', 'remote', tp=T, records=[[0, 'p1-1']])))
        self.assertFalse(judged('C26', budget(), event(20, 'a', 'trim', tp=T, o=1, end=1), removed))


class LeftoverObjects(unittest.TestCase):
    def judge(self, low, start, at, next_record=2):
        return judged(
            'C27',
            budget(),
            event(1, 'a', 'trimmed', tp=T, o=low, low=low),
            event(2, 'final', 'final', tp=T, start=start, end=9),
            event(at, 'world', 'healed'),
            event(at, 'world', 'remote', tp=T, records=[[0, 'p1-1'], [1, 'p1-2']]),
            event(at, 'world', 'remote', tp=T, records=[[next_record, 'p1-3']]),
        )

    def test_only_a_segment_that_was_deleted_entirely_and_long_ago_is_a_violation(self):
        self.assertTrue(self.judge(low=2, start=2, at=6 * S))
        self.assertFalse(self.judge(low=1, start=2, at=6 * S))
        self.assertFalse(self.judge(low=2, start=0, at=6 * S))
        self.assertFalse(self.judge(low=2, start=2, at=S))

    def test_a_transaction_marker_may_keep_a_segment(self):
        self.assertFalse(self.judge(low=2, start=2, at=6 * S, next_record=3))
        self.assertTrue(self.judge(low=3, start=3, at=6 * S, next_record=3))

    def test_the_first_100_seeds_check_for_leftovers(self):
        self.assertTrue(any('C27' in drawn.text() for drawn in PLANS[1:101]))


class Budget(unittest.TestCase):
    def test_loss_is_excused_by_unclean_elections_but_not_by_corruption(self):
        lost = [
            event(1, 'p1', 'send', tp=T, v='p1-1'),
            ack('p1-1', 0),
            event(11, 'world', 'rot', tp=T, of='a', first=0, last=0),
            *final(),
        ]
        self.assertFalse(judged('C1', *lost))
        self.assertTrue(judged('C1', budget(), *lost))
        self.assertFalse(judged('C1', budget(unclean=['t']), *lost))

    def test_acks_one_counts_on_a_single_broker_only(self):
        lost = [event(1, 'p1', 'send', tp=T, v='p1-1'), ack('p1-1', 0, acks=1), *final()]
        self.assertTrue(judged('C1', budget(brokers=[1]), *lost))
        self.assertFalse(judged('C1', budget(), *lost))

    def test_acks_one_is_lost_only_near_a_crash_or_an_expired_session(self):
        lost = [event(1, 'p1', 'send', tp=T, v='p1-1'), ack('p1-1', 0, acks=1), *final()]
        self.assertTrue(judged('C31', budget(), *lost))
        self.assertTrue(judged('C31', budget(), *lost, event(60 * S, 'node1', 'kill')))
        self.assertFalse(judged('C31', budget(), *lost, event(5 * S, 'node1', 'kill')))
        self.assertFalse(judged('C31', budget(), *lost, event(9 * S, 'world', 'session_ended')))


class Availability(unittest.TestCase):
    @staticmethod
    def stalled(*faults, resumes=20, durable=True):
        writes = [
            event(second * S, 'probe', 'probed', what=what)
            for second in (1, *range(resumes, 30))
            for what in ('metadata', 'probe-0')
        ]
        return judged(
            'C17',
            budget(durable),
            event(0, 'setup', 'topic', name='probe', partitions=1),
            *faults,
            *writes,
            event(30 * S, 'world', 'healed'),
        )

    @staticmethod
    def fault(kind, node, at=2, lasts=18):
        return event(at * S, 'world', 'fault', k=kind, on=node, **{'for': lasts * S})

    def test_one_unhealthy_node_is_no_excuse(self):
        self.assertTrue(self.stalled())
        self.assertTrue(self.stalled(self.fault('full', 1)))
        self.assertFalse(self.stalled(self.fault('full', 1), resumes=13))

    def test_two_unhealthy_nodes_or_a_bad_link_are(self):
        self.assertFalse(
            self.stalled(self.fault('full', 1), event(2 * S, 'node2', 'kill'), event(19 * S, 'node2', 'boot'))
        )
        self.assertFalse(self.stalled(self.fault('replace', 1, lasts=0), self.fault('pause', 2)))
        self.assertFalse(self.stalled(self.fault('link', 1)))

    def test_two_of_three_suffice_after_an_outage_only_with_flushes(self):
        outage = [
            *(event(2 * S, f'node{node}', 'kill') for node in (1, 2, 3)),
            event(3 * S, 'node1', 'boot'),
            event(3 * S, 'node2', 'boot'),
        ]
        self.assertTrue(self.stalled(*outage))
        self.assertFalse(self.stalled(*outage, durable=False))


class LastValues(unittest.TestCase):
    TOPIC = event(0, 'setup', 'topic', name='t', partitions=1, config={'cleanup.policy': 'compact'})
    REPLICAS = (
        event(99, 'world', 'replica', tp=T, of='a', keys={'k': [0, 'p1-1']}),
        event(99, 'world', 'replica', tp=T, of='b', keys={}),
    )

    def test_a_deleted_key_is_deleted_on_every_intact_replica(self):
        self.assertTrue(judged('C18', self.TOPIC, *self.REPLICAS))
        self.assertFalse(
            judged('C18', self.TOPIC, *self.REPLICAS, event(1, 'world', 'rot', tp=T, of='b', first=0, last=0))
        )

    def test_after_unclean_elections_only_later_writes_count(self):
        written = [
            budget(unclean=['t']),
            self.TOPIC,
            event(5, 'p1', 'send', tp=T, v='p1-2', k='k'),
            ack('p1-2', 1),
            *self.REPLICAS,
        ]
        self.assertTrue(judged('C18', *written, event(4, 'probe', 'leader', tp=T)))
        self.assertFalse(judged('C18', *written, event(6, 'probe', 'leader', tp=T)))


class EndState(unittest.TestCase):
    def test_settles(self):
        unsettled = event(1, 'inspector', 'unsettled', why='group g is Stable')
        self.assertTrue(judged('C16', unsettled))
        self.assertFalse(judged('C16', unsettled, event(2, 'inspector', 'settled')))

    def test_stalls(self):
        self.assertTrue(judged('C19', event(1, 'world', 'over', stall_ms=110)))
        self.assertFalse(judged('C19', event(1, 'world', 'over', stall_ms=20)))

    def test_resources_may_fluctuate_but_not_grow(self):
        def samples(files):
            return [
                event(i, 'world', 'sample', heap=0, bytes=0, connections=0, timers=0, files=files(i)) for i in range(60)
            ]

        self.assertFalse(judged('C20', *samples(lambda i: 20 * (i % 5))))
        self.assertTrue(judged('C20', *samples(lambda i: i)))


class Shares(unittest.TestCase):
    GROUP = event(0, 'setup2', 'share_group', isolation='committed', limit=3)
    END = (event(90, 'drainer', 'drained', topics='t'), ack('p1-1', 0), *final((0, 'p1-1', 0)))

    @staticmethod
    def delivery(who, at, until, verdict='accept', outcome='ok', count=1, node=1):
        return [
            event(
                at, who, 'acquired', tp=T, o=0, v='p1-1', count=count, node=node, requested=at - 1, received=at, lock=10
            ),
            event(until, who, 'acknowledges', tp=T, o=0, type=verdict),
            event(until + 1, who, 'acknowledged', tp=T, offsets=[0], out=outcome),
        ]

    def judge(self, *lines):
        return judged('C21', self.GROUP, *lines, *self.END)

    def test_a_record_is_accepted_or_becomes_a_dead_letter(self):
        released = self.delivery('a', 10, 12, 'release')
        self.assertFalse(self.judge(*self.delivery('a', 10, 12)))
        self.assertTrue(self.judge())
        self.assertTrue(self.judge(*released))
        self.assertFalse(self.judge(*released, event(80, 'drainer', 'dead_letter', tp=T, o=0, count=3)))
        self.assertTrue(self.judge(*released, event(80, 'drainer', 'dead_letter', tp=T, o=0, count=1)))

    def test_only_a_deposed_leader_delivers_after_a_confirmed_acceptance(self):
        accepted = self.delivery('a', 10, 12)
        self.assertTrue(self.judge(*accepted, *self.delivery('b', 20, 22, outcome='NETWORK_EXCEPTION')))
        self.assertTrue(self.judge(*accepted, *self.delivery('b', 20, 22, node=2)))
        self.assertFalse(self.judge(*accepted, *self.delivery('b', 20, 22, node=2, outcome='NOT_LEADER_OR_FOLLOWER')))

    def test_a_second_member_gets_a_record_only_after_its_lock_or_session_ended(self):
        second = self.delivery('b', 15, 16, count=2)
        self.assertTrue(self.judge(*self.delivery('a', 10, 18, outcome='INVALID_RECORD_STATE'), *second))
        self.assertFalse(self.judge(*self.delivery('a', 10, 18, outcome='NETWORK_EXCEPTION'), *second))
        self.assertFalse(self.judge(*self.delivery('a', 4, 18, outcome='INVALID_RECORD_STATE'), *second))

    def test_a_record_whose_deletion_was_requested_need_not_be_delivered(self):
        self.assertFalse(self.judge(event(5, 'trimmer', 'trim', tp=T, o=1, end=1)))

    def test_the_group_has_to_drain(self):
        self.assertTrue(judged('C21', self.GROUP))


if __name__ == '__main__':
    unittest.main()
