using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.Server;
using Store.State;
using Store.Storage;

namespace Store;

/// <summary>
/// `store inspect`: what a data directory holds, and what its member would do at its start, with the reason.
/// </summary>
static class InspectCommand
{
    const string Name = "store inspect";

    const string Help = """
        Usage:
          store inspect --data-dir DIR      Tell what a data directory holds, and what its member would do at its start.

        Nothing is written. A member may run on the directory meanwhile.

        Flags:
          --data-dir DIR                    ETCD_DATA_DIR, STORE_DATA_DIR or 'default.etcd' if not given.
          --wal-dir DIR                     Where the member was started with one.
          --entries 10                      How many of the log's last entries are told.
        """;

    static readonly string[] Flags = ["data-dir", "wal-dir", "entries"];

    public static int Run(IReadOnlyList<string> arguments, TextWriter output, TextWriter error)
    {
        try
        {
            var given = CommandArguments.Parse(Name, arguments, [.. Flags, "help"]);
            if (given.WantsHelp)
                output.WriteLine(Help);
            else
                Write(given, output);
            return 0;
        }
        catch (Exception exception) when (exception is ConfigurationException or StorageException)
        {
            error.WriteLine($"{Name}: {exception.Message}");
            return 1;
        }
    }

    static void Write(CommandArguments given, TextWriter output)
    {
        using var directory = InspectedDirectory.Read(DataDirectories.Of(given), DataDirectories.WalOf(given));
        var report = new InspectionReport(output);
        report.Section("DIRECTORY", directory.Path);
        if (directory.InUse)
            report.Line("A member runs on it. What it has done in the last seconds may be missing here.");
        report.Section("IDENTITY", directory.Identity?.ToString() ?? "none: no member has begun here");
        report.Disks(Volume.Of(directory.Path), Volume.Of(directory.WalDirectory));
        if (directory.Log is { } log)
            report.Log(log, directory.LastWrite, (int)Math.Min(given.Number("entries") ?? 10, int.MaxValue));
        else
            report.Section("LOG", Absent(directory, directory.LogError));
        if (directory.QuarantinedLog is { } oldLog)
            report.Line($"An unfinished rebuild has quarantined the previous log in {oldLog}.");
        var (state, error) = Open(directory);
        var problem = error?.Message;
        if (state is not null)
            report.State(state);
        else
            report.Section("STATE", Absent(directory, directory.StateError ?? error));
        if (directory.QuarantinedState is { } oldState)
            report.Line($"An unfinished rebuild has quarantined the previous state in {oldState}.");
        report.Section("START", NextStart.Of(directory, state, problem));
        if (NextStart.IsDamaged(directory, state, problem))
            report.Section("REPAIR", $"The data directory is damaged; {SalvageCommand.AdviceFor(directory)}");
    }

    static string Absent(InspectedDirectory directory, Exception? error) =>
        error switch
        {
            null => directory.Identity is null ? "none" : "missing",
            StorageException { ExitCode: ExitCode.DataCorrupt } or InvariantException => $"corrupt: {error.Message}",
            _ => $"unreadable: {error.Message}",
        };

    static (StateMachine? State, Exception? Error) Open(InspectedDirectory directory)
    {
        if (directory.State is null)
            return (null, null);
        try
        {
            return (StateMachine.Open(directory.State, new()), null);
        }
        catch (Exception exception) when (exception is StateFormatException or StorageException or InvariantException)
        {
            return (null, exception);
        }
    }
}

/// <summary>
/// What a member would do if it were started on the directory now: the rules of its start, asked without carrying them
/// out.
/// </summary>
static class NextStart
{
    /// <param name="problem">Why the state cannot be opened.</param>
    public static string Of(InspectedDirectory directory, StateMachine? state, string? problem)
    {
        if (directory.InUse)
            return "It would refuse to start: another process uses this data directory.";
        if ((directory.Problems is [var first, ..] ? first : problem) is { } reason)
            return Unusable(directory, reason);
        if (directory.Identity is not { } identity)
            return "It would begin anew: form a cluster with --initial-cluster-state=new, or join one with existing.";
        if (directory.Log is not { } log || state is null)
            return Unusable(directory, "the log or the state is missing, although the member has run before.");
        if (state.View.Cluster.Removed.Contains(identity.Member))
            return "It would refuse to start: the member has been permanently removed from the cluster. Remove the"
                + " data directory, and add the member anew.";
        try
        {
            var boot = BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed);
            if (directory.IsRecovering)
                return "It would not serve or vote: it has lost log entries, and waits to recover them from a quorum of"
                    + " intact members.";
            if (directory.HasNoClusterData(state.View))
                return "It has never received cluster data. If this member has served before, its data is lost: it"
                    + " would exit with code 10, and must be replaced. Otherwise it would wait for the other members.";
            return Told(identity, state, boot);
        }
        catch (StorageException exception)
        {
            return Unusable(directory, exception.Message);
        }
    }

    /// <param name="problem">Why the state cannot be opened.</param>
    public static bool IsDamaged(InspectedDirectory directory, StateMachine? state, string? problem)
    {
        if (directory.InUse)
            return false;
        if (directory.Problems.Count > 0 || problem is not null || directory.IsRecovering)
            return true;
        if (directory.Identity is null)
            return state is { Applied.Value: > 0 };
        if (directory.Log is not { } log || state is null)
            return true;
        try
        {
            BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed);
            return false;
        }
        catch (StorageException)
        {
            return true;
        }
    }

    static string Unusable(InspectedDirectory directory, string reason) =>
        directory.HasPeers
            ? $"It cannot use this data; corrupt data is rebuilt if a healthy member is running: {reason}"
            : $"It would refuse to start: {reason}";

    static string Told(DataOwner identity, StateMachine state, BootDecision boot)
    {
        var last = boot.Start.Entries is [.., var entry] ? entry.Index : boot.Start.Snapshot.Index;
        var missing = last.Value - state.Applied.Value;
        // After a crash, the newest membership may be only in the log.
        var (voters, _) = ForcedNewCluster.Members(boot.Start with { Config = state.Config });
        return $"It would go on as {identity}: "
            + (boot.Repair is null ? "" : "restart its log behind the snapshot that it has received, ")
            + (
                missing == 0
                    ? "its state has all of its log"
                    : string.Create(
                        CultureInfo.InvariantCulture,
                        $"apply the last {missing} entries of its log, which its state does not have yet, as"
                            + $" far as they are committed"
                    )
            )
            + (
                voters.SetEquals([identity.Member]) ? "; then serve at once, being the only voting member."
                : voters.Count == 0 ? "; then serve once it has caught up with the other members."
                : $"; then serve once {Quorum.Size(voters.Count)} of {voters.Count} voting members are there."
            );
    }
}
