using System.CommandLine;
using Store.Cli.Options;
using Store.Client;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Protocol;
using Store.Raft.Membership;
using Store.Storage;
using Store.Storage.Wal;

namespace Store.Repair.Recover;

/// <summary>
/// Implements <c>store recover</c>, which recovers from permanent quorum loss using one member's data directory. After
/// confirmation, it has the same effect as starting with --force-new-cluster: a single atomic log record removes the
/// other members.
/// </summary>
public static class RecoverCommand
{
    const string ConfirmationWord = "yes";

    const string Description = """
        Recover from quorum loss using the data directory of one member.
        Shows what the directory contains and which data may be lost, then prompts for confirmation. Afterward,
        start the member as usual. It runs as a single-member cluster to which you can add members.
        If --data-dir is repeated, the command only reports which directory is the most up to date.
        """;

    static readonly Option<string> Format = Vocabulary.OutputFormat(
        "Output format of the comparison of several directories: simple (default) or json."
    );

    public static Command Create()
    {
        var command = new Command("recover", Description)
        {
            DataDirectoryOptions.DataDir,
            DataDirectoryOptions.WalDir,
            Vocabulary.Yes,
            Format,
        };
        command.SetAction(parsed =>
        {
            var succeeded = parsed.GetValue(DataDirectoryOptions.DataDir) is { Length: > 1 } dataDirectories
                ? Compare(dataDirectories, parsed, Console.Out)
                : Recover(parsed, Console.In, Console.Out);
            return succeeded ? 0 : 1;
        });
        return command;
    }

    /// <summary>Compares several data directories and returns whether any of them is usable.</summary>
    static bool Compare(IReadOnlyList<string> directories, ParseResult parsed, TextWriter output)
    {
        if (parsed.IsSpecified(DataDirectoryOptions.WalDir) || parsed.IsSpecified(Vocabulary.Yes))
            throw new ConfigurationException(
                "--wal-dir and --yes cannot be used when comparing several data directories; remove them, or specify"
                    + " only the --data-dir to recover from"
            );
        var isJson = parsed.IsJson(Format);
        var usable = new List<RecoveryCandidate>();
        var unusable = new List<(string Directory, string Reason)>();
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
                $"{other.Directory} belongs to cluster {other.Identity.ClusterId:x}, but {candidates[0].Directory}"
                    + $" belongs to cluster {candidates[0].Identity.ClusterId:x}; compare only members of the same"
                    + $" cluster"
            );
        if (isJson)
            output.WriteLine(RecoveryJson.Serialize(candidates, unusable));
        else
            RecoveryReport.Compare(candidates, unusable, output);
        return candidates.Count > 0;
    }

    static bool Recover(ParseResult parsed, TextReader input, TextWriter output)
    {
        if (parsed.IsJson(Format))
            throw new ConfigurationException(
                "--output json applies only to a comparison; repeat --data-dir, or use 'store inspect --output json'"
            );
        var directory = DataDirectoryOptions.DataDirectory(parsed);
        var walDirectory = DataDirectoryOptions.WalDirectory(parsed);
        var candidate = RecoveryCandidate.Read(directory, walDirectory);
        RecoveryReport.Explain(candidate, output);
        if (!candidate.Others.Any())
        {
            output.WriteLine(
                "This member is already the only member of its cluster, so you can start it as is. No changes were"
                    + " made."
            );
            return true;
        }
        RequireNoQuorum(candidate);
        if (!parsed.IsSpecified(Vocabulary.Yes))
        {
            output.Write(
                $"Remove all other members and recover from this data directory? Type '{ConfirmationWord}' to confirm: "
            );
            var response = input.ReadLine()?.Trim();
            if (response != ConfirmationWord)
            {
                output.WriteLine(
                    response is null
                        ? "\nNo confirmation was received, so no changes were made. Use --yes to skip the prompt."
                        : "No changes were made."
                );
                return false;
            }
        }
        if (WriteAheadLog.LastWriteIn(walDirectory ?? Path.Combine(directory, "member", "wal")) != candidate.LastWrite)
            throw new StorageException(
                $"{directory}: a member modified the data directory after it was inspected; run the command again"
            );
        BootedStorage.ForceNewCluster(CommandLine.Read([$"--data-dir={directory}", $"--wal-dir={walDirectory}"]));
        output.WriteLine(
            $"{candidate.Name} is now the only member. Start it as usual, without --force-new-cluster, and add other"
                + $" members with `etcdctl member add`."
        );
        return true;
    }

    /// <summary>
    /// Rejects the recovery if another voting member is reachable. That member would learn that it was removed and shut
    /// down, which could take down a cluster that still has a quorum.
    /// </summary>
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
                ? $"the cluster has not lost quorum: {names} can be reached, so starting {candidate.Name} would restore"
                    + $" a quorum of the {voters} voting members; start {candidate.Name} normally"
                : $"{names} can still be reached and would shut down after the recovery; stop all other members first,"
                    + $" then compare their data directories"
        );
    }
}
