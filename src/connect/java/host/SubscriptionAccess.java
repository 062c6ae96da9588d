package org.apache.kafka.clients.consumer.internals;

import org.apache.kafka.common.TopicPartition;

/** Members of SubscriptionState that are visible in its package. Unlike reflection, this is checked by the compiler. */
public final class SubscriptionAccess {
  private SubscriptionAccess() {}

  /** As of the last successful fetch, or -1. Thread-safe. */
  public static long logStartOffset(SubscriptionState subscriptions, TopicPartition partition) {
    synchronized (subscriptions) {
      if (!subscriptions.isAssigned(partition) || subscriptions.position(partition) == null) return -1;
      Long lead = subscriptions.partitionLead(partition);
      return lead == null ? -1 : subscriptions.position(partition).offset - lead;
    }
  }
}
