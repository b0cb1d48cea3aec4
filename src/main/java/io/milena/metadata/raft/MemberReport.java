package io.milena.metadata.raft;

/**
 * A server's description of its durable state, which it exchanges with a restarted server (see
 * {@link Message.Poll}).
 *
 * @param last the end of the server's log
 * @param committed the last entry that the server knows to be committed
 * @param mayCampaign whether the server's membership allows it to campaign
 * @param isRecovering see {@link Marker#isRecovering}
 * @param electorate the voters of the latest membership and, while that is uncommitted, of the one
 *     before it. Its learners are listed only if there are at most two voters, because one voter
 *     and a promoted learner can then commit entries without the other voter's knowledge.
 * @param run see {@link Marker#run}
 * @param seenRun the highest run that the receiver has reported to this server, or 0
 */
public record MemberReport(
    int epoch,
    LogPosition last,
    LogPosition committed,
    boolean isLeader,
    boolean mayCampaign,
    boolean isRecovering,
    Membership electorate,
    long run,
    long seenRun) {}
