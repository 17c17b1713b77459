using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Membership;

namespace Store.Node.Bootstrap;

/// <summary>
/// Computes the initial members of a new cluster with etcd's rules. The same flags produce the same IDs and the same
/// initial log entries on every member.
/// </summary>
public static class InitialMembership
{
    /// <summary>Computes the cluster ID, this member's ID and the member list from the flags.</summary>
    /// <exception cref="BootException">The flags are inconsistent.</exception>
    public static (ulong ClusterId, NodeId Self, IReadOnlyList<ClusterMember> Members) FromOptions(NodeOptions options)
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
                    + $" --initial-advertise-peer-urls={string.Join(',', options.InitialAdvertisePeerUrls)} (both flags"
                    + $" must list the same URLs)"
            );
        }
        if (members.Select(member => member.Id).Distinct().Count() != members.Count)
            throw new BootException(
                "--initial-cluster lists the same peer URLs twice; each member must have unique peer URLs"
            );
        return (
            MemberIds.Cluster(members.Select(member => member.Id)),
            self.Id,
            [.. members.OrderBy(member => member.Id)]
        );
    }

    /// <summary>
    /// Verifies that --initial-cluster is valid and lists this member. This applies to every first start, including a
    /// join to an existing cluster.
    /// </summary>
    public static void RequireSelf(NodeOptions options)
    {
        if (options.InitialClusterError is { } error)
            throw new BootException(error);
        if (!options.InitialCluster.Any(member => member.Name == options.Name))
            throw new BootException(
                $"couldn't find local name \"{options.Name}\" in the initial cluster configuration; add"
                    + $" {options.Name}={string.Join(',', options.InitialAdvertisePeerUrls)} to --initial-cluster,"
                    + " or set --name"
            );
    }

    /// <summary>
    /// Creates one committed configuration change per initial member. As in etcd, the entries have term 1 and indexes 1
    /// to n. Members that join later learn about the initial members from the log, in the same way that they learn
    /// about any other membership change.
    /// </summary>
    public static PersistRequest Entries(IReadOnlyList<ClusterMember> members) =>
        Committed(
            new(1),
            after: LogIndex.Zero,
            members.Select(member => (ConfigChangeKind.AddVoter, MemberResponses.ToMessage(member)))
        );

    /// <summary>Creates a log write that appends the changes and commits them without an election.</summary>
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

/// <summary>
/// The exception that is thrown when a member cannot start. The message is one line that describes the problem and how
/// to fix it.
/// </summary>
public sealed class BootException(string message, ExitCode exitCode = ExitCode.Failure) : Exception(message)
{
    public ExitCode ExitCode => exitCode;
}
