using System.CommandLine;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Raft;
using Store.Storage;

namespace Store.Commands.Recover;

/// <summary>
/// `store recover`: recovers from permanent quorum loss with one member's data directory. After a confirmation it does
/// what a start with --force-new-cluster does: one atomic log record removes the other members.
/// </summary>
static class RecoverCommand
{
    const string Agreement = "yes";

    const string Description = """
        Recover from quorum loss with the data directory of one member.

        It shows what the directory contains and what may be lost, and asks before it changes anything.
        Then start the member as usual: it serves alone, and you can add other members.
        With several --data-dir options, it only reports which directory is the most complete.
        """;

    static readonly Option<bool> Yes = CommandOptions.Switch("--yes", "Do not ask for confirmation.");

    public static Command Create()
    {
        var command = new Command("recover", Description)
        {
            DataDirectoryOptions.DataDir,
            DataDirectoryOptions.WalDir,
            Yes,
        };
        command.SetAction(parsed =>
        {
            var succeeded = parsed.GetValue(DataDirectoryOptions.DataDir) is { Length: > 1 } several
                ? Compare(several, parsed, Console.Out)
                : Recover(parsed, Console.In, Console.Out);
            return succeeded ? 0 : 1;
        });
        return command;
    }

    /// <summary>Returns whether any of the directories is usable.</summary>
    static bool Compare(IReadOnlyList<string> directories, ParseResult parsed, TextWriter output)
    {
        if (parsed.IsGiven(DataDirectoryOptions.WalDir) || parsed.IsGiven(Yes))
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

    static bool Recover(ParseResult parsed, TextReader input, TextWriter output)
    {
        var directory = DataDirectoryOptions.DataDirectory(parsed);
        var walDirectory = DataDirectoryOptions.WalDirectory(parsed);
        var candidate = RecoveryCandidate.Read(directory, walDirectory);
        RecoveryReport.Explain(candidate, output);
        if (!candidate.Others.Any())
        {
            output.WriteLine("It is the only member already: start it. Nothing was changed.");
            return true;
        }
        RequireNoQuorum(candidate);
        if (!parsed.IsGiven(Yes))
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
        if (WriteAheadLog.LastWriteIn(walDirectory ?? Path.Combine(directory, "member", "wal")) != candidate.LastWrite)
            throw new StorageException($"{directory}: a member has run on it since it was looked at; look again");
        BootedStorage.Force(CommandLine.Read([$"--data-dir={directory}", $"--wal-dir={walDirectory}"]));
        output.WriteLine(
            $"{candidate.Name} is the only member now. Start it as always, without --force-new-cluster, and"
                + " add others with `etcdctl member add`."
        );
        return true;
    }

    /// <summary>A member that is alive would be told that it was removed, and end: two of three would take the cluster
    /// with them.</summary>
    static void RequireNoQuorum(RecoveryCandidate candidate)
    {
        var voters = candidate.Cluster.Members.Values.Count(member => !member.IsLearner);
        var alive = candidate
            .Others.Where(member => !member.IsLearner && member.PeerUrls.Any(TcpProbe.Accepts))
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
}
