using System.CommandLine;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Raft;
using Store.State;
using Store.Storage;
using static Store.Commands.CommandOptions;

namespace Store.Commands.Salvage;

/// <summary>
/// `store salvage`: recovers what is intact in a damaged data directory into a new single-member cluster.
/// </summary>
/// <remarks>
/// The result is a new cluster, as after a snapshot restore, not the old member: that member may have lost its vote and
/// acknowledged entries, so it must never rejoin its former peers.
/// </remarks>
static class SalvageCommand
{
    const string Description = """
        Recover what is intact in a damaged data directory.

        Use it when no healthy member and no recent backup is left. The directory is never changed and may be read-only.
        NEW becomes the data directory of a new single-member cluster, with the keys, leases, users and roles.
        The report lists everything that was lost, and is also saved as NEW/salvage-report.json.
        The exit code is 0 if NEW was written, even if data was lost.
        """;

    static readonly Option<string> OutputDir = Value(
                "--output-dir",
                "NEW",
                "Required. Must be empty or not exist, and needs about twice the size of the data."
            )
            .NonEmpty(),
        Name = Value("--name", "NAME", "Name of the new member; by default, that of the original."),
        PeerUrls = Value("--initial-advertise-peer-urls", "URLS", "Its peer URLs; by default, those of the original."),
        ClusterToken = Value(
            "--initial-cluster-token",
            "TOKEN",
            "Determines the new cluster and member IDs, together with the peer URLs.",
            "etcd-cluster"
        ),
        BumpRevision = Value(
            "--bump-revision",
            "N",
            "Added to the revision, which is then marked as compacted. The default is 1000000000 if clients may have"
                + " seen writes that are lost, and otherwise 0."
        );

    static readonly Option<bool> Quarantine = Switch(
        "--quarantine",
        "Read the files that an unfinished automatic rebuild has moved aside."
    );

    public static Command Create()
    {
        var command = new Command("salvage", Description)
            .WithOptions([DataDirectoryOptions.DataDir, DataDirectoryOptions.WalDir, OutputDir, Quarantine])
            .WithOptions([Name, PeerUrls, ClusterToken, BumpRevision, WriteOut]);
        command.SetAction(Run);
        return command;
    }

    static void Run(ParseResult parsed)
    {
        Validate(parsed);
        SalvageReport report;
        using (
            var salvage = DirectorySalvage.Read(
                DataDirectoryOptions.DataDirectory(parsed),
                DataDirectoryOptions.WalDirectory(parsed),
                parsed.GetValue(OutputDir)!,
                parsed.GetValue(Quarantine)
            )
        )
            report = WriteMember(salvage, parsed);
        var json = SalvageJson.Of(report);
        File.WriteAllText(report.SavedAt, json + "\n");
        if (parsed.GetFormat() == "json")
            Console.WriteLine(json);
        else
            report.Write(Console.Out);
    }

    static void Validate(ParseResult parsed)
    {
        if (parsed.GetValue(DataDirectoryOptions.DataDir) is { Length: > 1 })
            throw new ConfigurationException(
                "salvage each --data-dir into its own --output-dir, then compare the reports"
            );
        if (!parsed.IsGiven(OutputDir))
            throw new ConfigurationException("--output-dir is required: the new data directory to create");
        if (parsed.GetFormat() is not ("simple" or "json"))
            throw new ConfigurationException($"--write-out must be simple or json, not '{parsed.GetFormat()}'");
        _ = parsed.GetNumber(BumpRevision);
    }

    static SalvageReport WriteMember(DirectorySalvage salvage, ParseResult parsed)
    {
        var (view, losses) = (salvage.State.View, salvage.State.Losses);
        var member = MemberOf(salvage, parsed);
        var (clusterId, self, members) = InitialMembership.Of(member);
        // In term 2 the member counts as started, so it ignores the --initial-cluster of its former cluster.
        var first = InitialMembership.Entries(members);
        first = first with { HardState = first.HardState!.Value with { Term = new Term(2) } };
        // Other members may have acknowledged writes that never reached this one.
        var mayLackWrites = !losses.IsEmpty || view.Cluster.Members.Count != 1;
        var bump = parsed.GetNumber(BumpRevision) ?? (mayLackWrites ? RestoreOptions.Default.BumpRevision : 0);
        var options = new RestoreOptions(bump, MarkCompacted: bump > 0 || !losses.IsEmpty)
        {
            FormerLeases = losses.IsEmpty ? null : [],
        };
        var restored = salvage.WriteMember(new(clusterId, self), first, options);
        return new(salvage, new(clusterId, self), members[0], restored, options.MarkCompacted);
    }

    static ServerOptions MemberOf(DirectorySalvage salvage, ParseResult parsed)
    {
        var original = salvage.State.View.Cluster.Members.GetValueOrDefault(salvage.Identity?.Member ?? NodeId.None);
        var name = parsed.GetValue(Name) ?? (original?.Name is { Length: > 0 } known ? known : "default");
        var urls = parsed.GetValue(PeerUrls)?.Split(',')
            ?? (original is { PeerUrls.Length: > 0 } ? [.. original.PeerUrls] : ["http://localhost:2380"]);
        return CommandLine.Read([
            $"--name={name}",
            $"--initial-advertise-peer-urls={string.Join(',', urls)}",
            $"--initial-cluster={string.Join(',', urls.Select(url => $"{name}={url}"))}",
            $"--initial-cluster-token={parsed.GetValue(ClusterToken)}",
        ]);
    }
}
