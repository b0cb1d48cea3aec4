package io.milena.metadata.raft.core;

import static io.milena.metadata.raft.HardState.NO_NODE;

import io.milena.metadata.raft.Message;
import java.util.Set;
import java.util.TreeSet;

/**
 * Implements pre-votes and votes (Raft, sections 5.2 and 5.4.1; thesis, sections 4.2.3 and 9.6).
 */
final class Elections {
  /**
   * The first retry interval of vote requests. It is short because a voter that did not yet know of
   * the leader's crash will know by then. Later retries are as rare as heartbeats, so that they add
   * little to the load of voters that are too busy to respond.
   */
  private static final int VOTE_RETRY_TICKS = 2;

  private final Server server;
  private final LeaderRules leaderRules;

  Elections(Server server, LeaderRules leaderRules) {
    this.server = server;
    this.leaderRules = leaderRules;
  }

  /** Handles a tick on a server that is not the leader. */
  void tick() {
    if (isStoringVote()) {
      return; // The election begins for the others when the vote is sent.
    }
    server.electionElapsedTicks++;
    if (!server.mayCampaign()) {
      return;
    }
    if (server.isElectionDue()) {
      startPreVote();
    } else if (isRetryDue()) {
      resendVoteRequests();
    }
  }

  private boolean isRetryDue() {
    int heartbeatTicks = server.config.heartbeatTicks();
    int elapsedTicks = server.electionElapsedTicks;
    return elapsedTicks % (elapsedTicks < heartbeatTicks ? VOTE_RETRY_TICKS : heartbeatTicks) == 0;
  }

  /**
   * Starts the first election of a server that does not poll the others. A sole voter elects itself
   * immediately. Other voters start a pre-vote without waiting for the election timeout. If a
   * leader exists, it rejects the pre-vote and learns that this server is back; if all servers have
   * just started, there is no leader to wait for.
   */
  void start() {
    if (server.log.membership().isSoleVoter(server.self())) {
      campaign(false);
    } else if (server.mayCampaign()) {
      startStaggeredPreVote(NO_NODE);
    }
  }

  void startPreVote() {
    if (server.log.membership().isSoleVoter(server.self())) {
      campaign(false);
      return;
    }
    server.becomePreCandidate(new PreCandidate(self(), votes()));
    server.sendToOtherVoters(preVoteRequest());
  }

  /** Handles the confirmed crash of the leader by starting staggered pre-votes. */
  void leaderGone(int departed) {
    server.becomeFollower(server.epoch(), NO_NODE);
    if (server.mayCampaign()) {
      startStaggeredPreVote(departed);
    }
  }

  /**
   * Starts a pre-vote immediately if this server is the first voter other than {@code departed},
   * and otherwise after a delay proportional to its rank.
   */
  private void startStaggeredPreVote(int departed) {
    int rank = 0;
    for (int voter : server.log.membership().voters()) {
      if (voter == server.self()) {
        break;
      }
      if (voter != departed) {
        rank++;
      }
    }
    startPreVoteAtRank(rank);
  }

  /** Starts a pre-vote after the given number of other servers have had time for theirs. */
  void startPreVoteAtRank(int rank) {
    if (rank == 0) {
      startPreVote();
    } else {
      server.electionIn(rank * server.config.crashStaggerTicks());
    }
  }

  void onPreVoteRequest(int from, Message.PreVoteRequest request) {
    boolean isGranted =
        request.epoch() > server.epoch()
            && !isSticky()
            && !isStoringVote()
            && server.isUpToDate(request.last());
    server.send(from, new Message.PreVoteResponse(server.epoch(), request.epoch(), isGranted));
  }

  void onPreVoteResponse(int from, Message.PreVoteResponse response) {
    if (server.role() instanceof PreCandidate(var granted, _)
        && response.granted()
        && response.campaignEpoch() == server.epoch() + 1) {
      granted.add(from);
      if (server.log.membership().isQuorum(granted)) {
        campaign(false);
      }
    }
  }

  void onVoteRequest(int from, Message.VoteRequest request) {
    boolean isFree = server.leaderId() == NO_NODE && server.votedFor() == NO_NODE;
    boolean isGranted =
        request.epoch() == server.epoch()
            && (isFree || server.votedFor() == from)
            && server.isUpToDate(request.last());
    if (isGranted) {
      server.voteFor(from);
    }
    server.send(from, new Message.VoteResponse(server.epoch(), isGranted));
  }

  void onVoteResponse(int from, Message.VoteResponse response) {
    Set<Integer> votes = votes();
    if (!votes.isEmpty() && response.granted() && response.epoch() == server.epoch()) {
      votes.add(from);
      electIfQuorum(votes);
    }
  }

  /** Returns the votes for this server in the current epoch, or none if it is not campaigning. */
  private Set<Integer> votes() {
    return switch (server.role()) {
      case Candidate candidate -> candidate.granted();
      case PreCandidate preCandidate -> preCandidate.votes();
      case Follower _, Leader _ -> Set.of();
    };
  }

  private boolean isStoringVote() {
    return server.leaderId() == NO_NODE
        && server.votedFor() != NO_NODE
        && server.isStoringHardState();
  }

  void onTimeoutNow(Message.TimeoutNow request) {
    boolean isFollower = server.role() instanceof Follower;
    if (isFollower && request.epoch() == server.epoch() && server.mayCampaign()) {
      campaign(true);
    }
  }

  /**
   * Returns whether this server is the leader or has a live leader. If so, it ignores vote requests
   * even for a newer epoch (leader stickiness; thesis, section 4.2.3).
   */
  boolean isSticky() {
    return switch (server.role()) {
      case Leader _ -> true;
      case Follower(int leaderId) ->
          leaderId != NO_NODE && server.electionElapsedTicks < server.config.electionTicks();
      case PreCandidate _, Candidate _ -> false;
    };
  }

  private void campaign(boolean leadershipTransfer) {
    var granted = self();
    server.enterDeferredEpoch();
    server.becomeCandidate(new Candidate(granted, leadershipTransfer));
    if (!electIfQuorum(granted)) {
      server.sendToOtherVoters(voteRequest(leadershipTransfer));
    }
  }

  private boolean electIfQuorum(Set<Integer> granted) {
    boolean isElected = server.log.membership().isQuorum(granted);
    if (isElected) {
      leaderRules.start();
    }
    return isElected;
  }

  /**
   * Resends the outstanding vote requests. Requests or responses may have been lost, or a voter may
   * have given up on the previous leader in the meantime.
   */
  private void resendVoteRequests() {
    switch (server.role()) {
      case PreCandidate(var granted, _) -> {
        for (int voter : server.log.membership().voters()) {
          if (!granted.contains(voter)) {
            server.send(voter, preVoteRequest());
          }
        }
      }
      case Candidate(var granted, boolean leadershipTransfer) -> {
        for (int voter : server.log.membership().voters()) {
          if (!granted.contains(voter)) {
            server.send(voter, voteRequest(leadershipTransfer));
          }
        }
      }
      case Follower _, Leader _ -> {}
    }
  }

  private Message preVoteRequest() {
    return new Message.PreVoteRequest(server.epoch() + 1, server.log.last());
  }

  private Message voteRequest(boolean leadershipTransfer) {
    return new Message.VoteRequest(server.epoch(), server.log.last(), leadershipTransfer);
  }

  private Set<Integer> self() {
    Set<Integer> granted = new TreeSet<>();
    granted.add(server.self());
    return granted;
  }
}
