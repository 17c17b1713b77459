using Store.Protocol;
using Store.Raft;
using Store.Server;
using Store.State;
using Store.Storage;

namespace Store;

/// <summary>
/// `store salvage`: recovers what is intact in a damaged data directory into a new single-member cluster.
/// </summary>
/// <remarks>
/// The result is a new cluster, as after a snapshot restore, not the old member: that member may have lost its vote and
/// acknowledged entries, so it must never rejoin its former peers.
/// </remarks>
static class SalvageCommand
{
    const string Name = "store salvage";

    const string Help = """
        Usage:
          store salvage --data-dir DIR --output-dir NEW
                                        Recover what is intact in a damaged data directory.

        Use it when no healthy member and no recent backup is left. DIR is never changed and may be read-only. NEW
        becomes the data directory of a new single-member cluster, with the keys, leases, users and roles. The report
        lists everything that was lost, and is also saved as NEW/salvage-report.json.

        Flags:
          --data-dir DIR                ETCD_DATA_DIR, STORE_DATA_DIR or 'default.etcd' if not given.
          --wal-dir DIR                 The member's --wal-dir, if it had one. NEW contains its own log.
          --output-dir NEW              Must be empty or not exist. Needs about twice the size of the data.
          --quarantine                  Read the files that an unfinished automatic rebuild has moved aside.
          --name, --initial-advertise-peer-urls
                                        Of the new member. The default is those of the original member.
          --initial-cluster-token 'etcd-cluster'
                                        Determines the new cluster and member IDs, together with the peer URLs.
          --bump-revision N             Added to the revision, which is then marked as compacted. The default is
                                        1000000000 if clients may have seen writes that are lost, and otherwise 0.
          -w, --write-out 'simple'      simple or json.

        The exit code is 0 if NEW was written, even if data was lost.
        """;

    static readonly string[] Flags =
    [
        "data-dir",
        "wal-dir",
        "output-dir",
        "quarantine",
        "name",
        "initial-advertise-peer-urls",
        "initial-cluster-token",
        "bump-revision",
        "write-out",
        "help",
    ];

    /// <summary>For commands that reject a damaged data directory.</summary>
    public static string AdviceFor(InspectedDirectory directory) =>
        $"if no intact member or backup is left, run: {Name} --data-dir {directory.Path} --output-dir NEW"
        + ((directory.QuarantinedLog ?? directory.QuarantinedState) is null ? "" : " --quarantine");

    public static int Run(string[] arguments, TextWriter output, TextWriter error)
    {
        try
        {
            var given = CommandArguments.Parse(Name, arguments, Flags, "quarantine");
            if (given.WantsHelp)
                output.WriteLine(Help);
            else
                Salvage(given, output);
            return 0;
        }
        catch (Exception e)
            when (e is ConfigurationException or StorageException or BootException or StateFormatException)
        {
            error.WriteLine($"{Name}: {e.Message}");
            return 1;
        }
    }

    static void Salvage(CommandArguments given, TextWriter output)
    {
        Validate(given);
        SalvageReport report;
        using (
            var salvage = DirectorySalvage.Read(
                DataDirectories.Of(given),
                DataDirectories.WalOf(given),
                given.Text("output-dir"),
                given.Has("quarantine")
            )
        )
            report = WriteMember(salvage, given);
        var json = SalvageJson.Of(report);
        File.WriteAllText(report.SavedAt, json + "\n");
        if (given.Output == "json")
            output.WriteLine(json);
        else
            report.Write(output);
    }

    static void Validate(CommandArguments given)
    {
        if (given.HasFile)
            throw new ConfigurationException(
                $"unexpected argument '{given.File}'; use --data-dir DIR --output-dir NEW"
            );
        if (given.Texts("data-dir").Count > 1)
            throw new ConfigurationException(
                "salvage each --data-dir into its own --output-dir, then compare the reports"
            );
        if (!given.Has("output-dir"))
            throw new ConfigurationException("--output-dir is required: the new data directory to create");
        if (given.Output is not ("simple" or "json"))
            throw new ConfigurationException($"--write-out must be simple or json, not '{given.Output}'");
        _ = given.Number("bump-revision");
    }

    static SalvageReport WriteMember(DirectorySalvage salvage, CommandArguments given)
    {
        var (view, losses) = (salvage.State.View, salvage.State.Losses);
        var member = MemberOf(salvage, given);
        var (clusterId, self, members) = InitialMembership.Of(member);
        // In term 2 the member counts as started, so it ignores the --initial-cluster of its former cluster.
        var first = InitialMembership.Entries(members);
        first = first with { HardState = first.HardState!.Value with { Term = new Term(2) } };
        // Other members may have acknowledged writes that never reached this one.
        var mayLackWrites = !losses.IsEmpty || view.Cluster.Members.Count != 1;
        var bump = given.Number("bump-revision") ?? (mayLackWrites ? RestoreOptions.Default.BumpRevision : 0);
        var options = new RestoreOptions(bump, MarkCompacted: bump > 0 || !losses.IsEmpty)
        {
            FormerLeases = losses.IsEmpty ? null : [],
        };
        var restored = salvage.WriteMember(new(clusterId, self), first, options);
        return new(salvage, new(clusterId, self), members[0], restored, options.MarkCompacted);
    }

    static ServerOptions MemberOf(DirectorySalvage salvage, CommandArguments given)
    {
        var original = salvage.State.View.Cluster.Members.GetValueOrDefault(salvage.Identity?.Member ?? NodeId.None);
        var name = given.TextOrNull("name") ?? (original?.Name is { Length: > 0 } known ? known : "default");
        var urls = given.TextOrNull("initial-advertise-peer-urls")?.Split(',')
            ?? (original is { PeerUrls.Length: > 0 } ? [.. original.PeerUrls] : ["http://localhost:2380"]);
        return DataDirectories.MemberWith(
            $"--name={name}",
            $"--initial-advertise-peer-urls={string.Join(',', urls)}",
            $"--initial-cluster={string.Join(',', urls.Select(url => $"{name}={url}"))}",
            $"--initial-cluster-token={given.TextOrNull("initial-cluster-token") ?? "etcd-cluster"}"
        );
    }
}
