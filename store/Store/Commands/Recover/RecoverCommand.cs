using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.Server;
using Store.Storage;

namespace Store;

/// <summary>
/// `store recover`: a cluster that has lost its quorum for good goes on from one member's disk. It explains first, and
/// then does what a start with --force-new-cluster does: one record in the log removes the other members, and it is
/// there as a whole or not at all.
/// </summary>
static class RecoverCommand
{
    const string Name = "store recover";
    const string Agreement = "yes";

    const string Help = """
        Usage:
          store recover --data-dir DIR  Form a cluster anew whose quorum is lost for good, from one member's disk.
          store recover --data-dir A --data-dir B ...
                                        Tell which disk has the most. Nothing is changed.

        It explains what the disk holds and what may be missing, and asks before it changes anything. Then start the
        member as always. It serves alone, and others can be added.

        Flags:
          --data-dir DIR                ETCD_DATA_DIR, STORE_DATA_DIR or 'default.etcd' if not given.
          --wal-dir DIR                 Where the member was started with one.
          --yes                         Do not ask.
        """;

    public static int Run(string[] arguments, TextReader input, TextWriter output, TextWriter error)
    {
        try
        {
            var given = CommandArguments.Parse(Name, arguments, ["data-dir", "wal-dir", "yes", "help"], "yes");
            if (given.WantsHelp)
            {
                output.WriteLine(Help);
                return 0;
            }
            if (given.HasFile)
                throw new ConfigurationException($"'{given.File}' is no flag; a folder stands behind --data-dir");
            if (given.Texts("data-dir") is { Count: > 1 } several)
                return Compare(several, given, output) ? 0 : 1;
            return Recover(given, input, output) ? 0 : 1;
        }
        catch (Exception e) when (e is ConfigurationException or StorageException or BootException)
        {
            error.WriteLine($"{Name}: {e.Message}");
            return 1;
        }
    }

    /// <summary>Returns whether any of the directories is usable.</summary>
    static bool Compare(IReadOnlyList<string> directories, CommandArguments given, TextWriter output)
    {
        if (given.Has("wal-dir") || given.Has("yes"))
            throw new ConfigurationException(
                "several data directories are only compared: take --wal-dir and --yes away, or give the one"
                    + " --data-dir to go on with"
            );
        var (usable, unusable) = (new List<RecoveryCandidate>(), new List<(string Directory, string Reason)>());
        foreach (var directory in directories)
        {
            try
            {
                usable.Add(RecoveryCandidate.Read(directory, null));
            }
            catch (StorageException e)
            {
                unusable.Add((directory, e.Message));
            }
        }
        var candidates = RecoveryCandidate.BestFirst(usable);
        if (candidates.FirstOrDefault(one => one.Identity.ClusterId != candidates[0].Identity.ClusterId) is { } other)
            throw new StorageException(
                $"{other.Directory} is of cluster {other.Identity.ClusterId:x}, {candidates[0].Directory} of"
                    + $" {candidates[0].Identity.ClusterId:x}: compare members of one cluster"
            );
        RecoveryReport.Compare(candidates, unusable, output);
        return candidates.Count > 0;
    }

    static bool Recover(CommandArguments given, TextReader input, TextWriter output)
    {
        var (directory, walFolder) = (DataDirectories.Of(given), DataDirectories.WalOf(given));
        var candidate = RecoveryCandidate.Read(directory, walFolder);
        RecoveryReport.Explain(candidate, output);
        if (!candidate.Others.Any())
        {
            output.WriteLine("It is the only member already: start it. Nothing was changed.");
            return true;
        }
        RequireNoQuorum(candidate);
        if (!given.Has("yes"))
        {
            output.Write($"Go on with this disk alone? Type '{Agreement}': ");
            var answer = input.ReadLine()?.Trim();
            if (answer != Agreement)
            {
                output.WriteLine(
                    answer is null
                        ? "\nNobody answered, and nothing was changed; --yes agrees."
                        : "Nothing was changed."
                );
                return false;
            }
        }
        if (WriteAheadLog.LastWriteIn(walFolder ?? Path.Combine(directory, "member", "wal")) != candidate.LastWrite)
            throw new StorageException($"{directory}: a member has run on it since it was looked at; look again");
        BootedStorage.Force(OptionsOf(directory, walFolder));
        output.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"{candidate.Name} is the only member now. Start it as always, without --force-new-cluster, and"
                    + $" add others with `etcdctl member add`."
            )
        );
        return true;
    }

    /// <summary>A member that is alive would be told that it was removed, and end: two of three would take the cluster
    /// with them.</summary>
    static void RequireNoQuorum(RecoveryCandidate candidate)
    {
        var voters = candidate.Cluster.Members.Values.Count(member => !member.IsLearner);
        var alive = candidate
            .Others.Where(member => !member.IsLearner && TcpProbe.AnyAccepts(member.PeerUrls))
            .ToList();
        if (alive.Count == 0)
            return;
        var names = string.Join(" and ", alive.Select(RecoveryCandidate.NameOf));
        throw new StorageException(
            alive.Count + 1 >= Quorum.Size(voters)
                ? $"{names} can be reached: with {candidate.Name} that is a quorum of {voters}, and nothing has"
                    + $" to be repaired; start {candidate.Name}"
                : $"{names} can be reached, and would end when the cluster is formed anew; stop what runs there"
                    + " first, and compare the disks"
        );
    }

    static ServerOptions OptionsOf(string directory, string? walFolder) =>
        DataDirectories.MemberWith($"--data-dir={directory}", $"--wal-dir={walFolder}");
}
