using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Membership;
using Store.Storage.Wal;

namespace Store.Node.Bootstrap;

/// <summary>
/// Compares --initial-cluster with the restored membership on the first start after a restore. On later starts, the
/// flag is ignored, as it is in etcd whenever data exists. Without this check, three members that were restored without
/// the cluster flags would form three independent single-member clusters. Each cluster would appear healthy, but a
/// write to one member would be missing from the others.
/// </summary>
static class RestoredMembership
{
    /// <summary>
    /// Returns whether the member has taken part in an election. A new cluster starts in term 1 without a vote, and its
    /// first election is for term 2.
    /// </summary>
    static bool HasJoinedElection(HardState hardState) =>
        hardState.Term > new Term(1) || hardState.VotedFor != NodeId.None || hardState.Recovering;

    /// <summary>Logs a notice or throws if --initial-cluster differs from the restored membership.</summary>
    /// <exception cref="BootException">The flags list more members than the data directory contains.</exception>
    public static void Compare(NodeOptions options, WalContent content, ClusterView state, ILogger logger)
    {
        if (
            HasJoinedElection(content.HardState)
            || options is { ForceNewCluster: true } or { MemberDiscovery: not null }
            || options.InitialClusterState != InitialClusterState.New
        )
            return;
        var stored = GetStoredMembers(content, state);
        var configured = options.InitialCluster.SelectMany(member =>
            member.PeerUrls.Select(url => (member.Name, Url: url))
        );
        if (configured.All(member => stored.Any(known => known.Url == member.Url)))
            return;
        var difference =
            $"{options.DataDirectory} was restored for {Describe(stored)}, but --initial-cluster lists"
            + $" {Describe(configured)}";
        if (configured.Count() > stored.Count)
            throw new BootException(
                $"{difference}: this member would form a separate cluster; restore it again into an empty directory,"
                    + $" and use the same --name, --initial-cluster and --initial-advertise-peer-urls to restore and to"
                    + $" start it"
            );
        BootstrapLog.DataNotice(logger, $"{difference}; using the restored membership");
    }

    /// <summary>Throws if a peer's cluster has already had this member, before its directory was restored.</summary>
    /// <param name="self">This member's entry in the peer's member list.</param>
    public static void RequireFirstStart(NodeOptions options, ClusterMember self, string peerUrl)
    {
        if (self.ClientUrls.Length > 0)
            throw new BootException(
                $"{options.DataDirectory} was restored, but the member at {peerUrl} still has data from before this"
                    + " restore and would overwrite it; restore that member too, or remove this one from its cluster"
                    + " and add it again with an empty directory"
            );
    }

    /// <summary>
    /// Returns the members that are recorded in either the state or the Raft log. If a member was stopped before it
    /// started serving, it may not have applied or flushed its initial entries. In that case, only the log lists the
    /// other members.
    /// </summary>
    static List<(string Name, string Url)> GetStoredMembers(WalContent content, ClusterView state)
    {
        var fromState = state.Members.Values.SelectMany(member => member.PeerUrls.Select(url => (member.Name, url)));
        var fromLog = content
            .Entries.Where(entry => entry.Kind == EntryKind.ConfigChange)
            .Select(entry => MemberChange.Parser.ParseFrom(ConfigChange.Decode(entry.Data).Context.Span).Member)
            .Where(member => member is not null)
            .SelectMany(member => member.PeerURLs.Select(url => (member.Name, url)));
        return [.. fromState.Concat(fromLog).Distinct()];
    }

    static string Describe(IEnumerable<(string Name, string Url)> members) =>
        string.Join(',', members.Select(member => $"{member.Name}={member.Url}"));
}
