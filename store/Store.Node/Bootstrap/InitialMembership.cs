using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;

namespace Store.Node.Bootstrap;

/// <summary>The members that a new cluster begins with, by etcd's rules: the same flags give the same ids and the same
/// first entries on every member.</summary>
public static class InitialMembership
{
    /// <summary>Who this member is by the flags. Throws with one clear line when they contradict each other.</summary>
    public static (ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members) Of(NodeOptions options)
    {
        RequireSelf(options);
        var members = options
            .InitialCluster.Select(member => new ClusterMember(
                MemberIds.Member(member.PeerUrls, options.InitialClusterToken),
                member.Name,
                [.. member.PeerUrls.Order(StringComparer.Ordinal)],
                [],
                false,
                ""
            ))
            .ToList();
        var self = members.First(member => member.Name == options.Name);
        if (!PeerUrls.AreSame(self.PeerUrls, options.InitialAdvertisePeerUrls))
        {
            throw new BootException(
                $"--initial-cluster has {new InitialMember(options.Name, self.PeerUrls)} but missing from"
                    + $" --initial-advertise-peer-urls={string.Join(',', options.InitialAdvertisePeerUrls)} (the two"
                    + " must name the same URLs)"
            );
        }
        if (members.Select(member => member.Id).Distinct().Count() != members.Count)
            throw new BootException("--initial-cluster names the same peer URLs twice: every member needs its own");
        return (
            MemberIds.Cluster(members.Select(member => member.Id)),
            self.Id,
            [.. members.OrderBy(member => member.Id)]
        );
    }

    /// <summary>Of a member that starts for the first time, also into a cluster that runs.</summary>
    public static void RequireSelf(NodeOptions options)
    {
        if (options.InitialClusterFlaw is { } flaw)
            throw new BootException(flaw);
        if (!options.InitialCluster.Any(member => member.Name == options.Name))
            throw new BootException(
                $"couldn't find local name \"{options.Name}\" in the initial cluster configuration; add"
                    + $" {options.Name}={string.Join(',', options.InitialAdvertisePeerUrls)} to --initial-cluster,"
                    + " or set --name"
            );
    }

    /// <summary>
    /// One change for each member at index 1..n of term 1, committed from the start, as etcd has them: members that
    /// join later learn of the first ones from the log like of any other.
    /// </summary>
    public static PersistRequest Entries(IReadOnlyList<ClusterMember> members) =>
        Committed(
            new(1),
            after: LogIndex.Zero,
            members.Select(member => (ConfigChangeKind.AddVoter, MemberResponses.Of(member)))
        );

    /// <summary>The write that appends the changes to the log and commits them without an election.</summary>
    internal static PersistRequest Committed(Term term, LogIndex after, IEnumerable<(ConfigChangeKind, Member)> changes)
    {
        var entries = new List<Entry>();
        foreach (var (kind, member) in changes)
        {
            var change = new ConfigChange(kind, new(member.ID), new MemberChange { Member = member }.ToByteArray());
            entries.Add(new(term, after += 1, EntryKind.ConfigChange, change.Encode()));
        }
        return new(0, new HardState(term, NodeId.None, after), entries, null);
    }
}

/// <summary>This member cannot start; the message is one line that says what is wrong and what to do.</summary>
public sealed class BootException(string message, ExitCode exitCode = ExitCode.Failure) : Exception(message)
{
    public ExitCode ExitCode => exitCode;
}
