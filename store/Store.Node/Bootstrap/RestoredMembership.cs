using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Bootstrap;

/// <summary>
/// Compares --initial-cluster with the members that a restore has put on the disk, at the first start after it. etcd
/// ignores the flag as soon as there is data, and so does a later start here. But three members that were each restored
/// without their flags would be three clusters, each of one healthy member, and a write to one would be missing on the
/// others.
/// </summary>
static class RestoredMembership
{
    /// <summary>A new cluster begins in term 1 without a vote, and its first election is for term 2.</summary>
    static bool HasServed(HardState hardState) =>
        hardState.Term > new Term(1) || hardState.VotedFor != NodeId.None || hardState.Recovering;

    /// <exception cref="BootException">The flags name more members than the disk holds.</exception>
    public static void Compare(NodeOptions options, WalContent content, ClusterView state, ILogger logger)
    {
        if (
            HasServed(content.HardState)
            || options is { ForceNewCluster: true } or { MemberDiscovery: not null }
            || options.InitialClusterState != InitialClusterState.New
        )
            return;
        var held = Held(content, state);
        var named = options.InitialCluster.SelectMany(member => member.PeerUrls.Select(url => (member.Name, Url: url)));
        if (named.All(member => held.Any(known => known.Url == member.Url)))
            return;
        var difference =
            $"{options.DataDirectory} was restored for {Describe(held)}, and --initial-cluster names {Describe(named)}";
        if (named.Count() > held.Count)
            throw new BootException(
                $"{difference}: this member would be a cluster of its own; restore it again into an empty"
                    + " folder, with the --name, --initial-cluster and --initial-advertise-peer-urls that it is"
                    + " started with"
            );
        BootstrapLog.DataNotice(logger, $"{difference}; what the disk holds counts");
    }

    /// <summary>A member that was stopped before it served may not have applied its first entries, or not have flushed
    /// them: then it knows the others from its log.</summary>
    static List<(string Name, string Url)> Held(WalContent content, ClusterView state)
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
