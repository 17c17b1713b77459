using System.CommandLine;
using Store.Cli.Options;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Raft;
using Store.State.EtcdFormat;
using Store.Storage.Salvage;
using static Store.Cli.Options.CommandOptions;

namespace Store.Repair.Salvage;

/// <summary>
/// Implements <c>store salvage</c>, which recovers the intact data from a damaged data directory into a new
/// single-member cluster.
/// </summary>
/// <remarks>
/// As with a snapshot restore, the result is a new cluster rather than a repaired member. The original member may have
/// lost its vote and entries that it had acknowledged, so it must never rejoin its former peers.
/// </remarks>
public static class SalvageCommand
{
    const string Description = """
        Recover the intact data from a damaged data directory.
        Use this command when no healthy member or recent backup remains. The source directory is never modified
        and may be read-only. The recovered keys, leases, users and roles are written to --output-dir, which
        becomes the data directory of a new single-member cluster.
        A damaged database is repaired on a copy, and the result may then be incomplete and stale.
        The report describes the losses and is also saved as salvage-report.json in the output directory.
        The exit code is 0 if the output directory was written, even if data was lost.
        """;

    static readonly Option<string> OutputDir = Value(
                "--output-dir",
                "NEW",
                "Data directory to create (required). It must be empty or must not exist, and requires free space of"
                    + " about twice the data size."
            )
            .NonEmpty(),
        Name = Value("--name", "NAME", "Name of the new member. Defaults to the original member's name."),
        PeerUrls = Value(
            "--initial-advertise-peer-urls",
            "URLS",
            "Peer URLs of the new member. Defaults to the original member's URLs."
        ),
        ClusterToken = Value(
            "--initial-cluster-token",
            "TOKEN",
            "Token that, together with the peer URLs, determines the new cluster and member IDs.",
            "etcd-cluster"
        ),
        BumpRevision = Value(
            "--bump-revision",
            "N",
            "Minimum amount to add to the revision, which is raised and compacted as in a restore. 0 keeps the revision"
                + " and the history."
        );

    static readonly Option<bool> Quarantine = Switch(
        "--quarantine",
        "Read the files quarantined by an incomplete automatic rebuild."
    );

    static readonly Option<string> Format = Vocabulary.OutputFormat("Output format: simple (default) or json.");

    public static Command Create()
    {
        var command = new Command("salvage", Description)
            .WithOptions([DataDirectoryOptions.DataDir, DataDirectoryOptions.WalDir, OutputDir, Quarantine])
            .WithOptions([Name, PeerUrls, ClusterToken, BumpRevision, Format]);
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
        var json = SalvageJson.Serialize(report);
        File.WriteAllText(report.SavedAt, json + "\n");
        if (parsed.IsJson(Format))
            Console.WriteLine(json);
        else
            report.Write(Console.Out);
    }

    static void Validate(ParseResult parsed)
    {
        if (parsed.GetValue(DataDirectoryOptions.DataDir) is { Length: > 1 })
            throw new ConfigurationException(
                "only one --data-dir is allowed; salvage each directory into its own --output-dir, then compare the"
                    + " reports"
            );
        if (!parsed.IsSpecified(OutputDir))
            throw new ConfigurationException("--output-dir is required; it specifies the data directory to create");
        _ = parsed.IsJson(Format);
        _ = parsed.GetNumber(BumpRevision);
    }

    static SalvageReport WriteMember(DirectorySalvage salvage, ParseResult parsed)
    {
        var losses = salvage.State.Losses;
        var member = MemberOf(salvage, parsed);
        var (clusterId, self, members) = InitialMembership.FromOptions(member);
        // Start in term 2 so that the member treats its cluster as already bootstrapped and ignores an
        // --initial-cluster flag that still lists the former members.
        var first = InitialMembership.Entries(members);
        first = first with { HardState = first.HardState!.Value with { Term = new Term(2) } };
        // Clients may have observed later writes, on another member or on the result of an earlier salvage.
        var bump = parsed.GetNumber(BumpRevision) ?? RestoreOptions.Default.BumpRevision;
        var options = new RestoreOptions(bump, MarkCompacted: bump > 0 || !losses.IsEmpty)
        {
            FormerLeases = losses.IsEmpty ? null : [],
            IsSalvaged = true,
            HasAutomaticBump = !parsed.IsSpecified(BumpRevision),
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
