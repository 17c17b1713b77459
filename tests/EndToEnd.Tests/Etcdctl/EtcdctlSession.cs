using System.Text.RegularExpressions;

namespace EndToEnd.Tests;

/// <param name="Input">The text to send to standard input, or <c>null</c> for none.</param>
sealed record EtcdctlCommand(IReadOnlyList<string> Arguments, string? Input)
{
    public bool IsWatch => Arguments.Contains("watch");

    public override string ToString() =>
        string.Join(
            ' ',
            Arguments.Select(a => a.Length == 0 || a.Contains(' ', StringComparison.Ordinal) ? $"\"{a}\"" : a)
        );
}

/// <summary>
/// Runs the commands of a session file against one cluster and normalizes their output for comparison.
/// </summary>
/// <param name="member">The member that receives the commands.</param>
sealed partial class EtcdctlSession(string etcdctl, LoopbackCluster cluster, MemberProcess member)
{
    string lease = "";

    /// <summary>
    /// Parses a session file into batches that run one after another. Consecutive watch commands share a batch, because
    /// they are read-only and each takes several seconds.
    /// </summary>
    public static IReadOnlyList<IReadOnlyList<EtcdctlCommand>> Read(string file)
    {
        var commands = new List<EtcdctlCommand>();
        foreach (var line in File.ReadLines(file).Where(l => l.Length > 0 && !l.StartsWith('#')))
        {
            if (line[0] == '|')
                commands[^1] = commands[^1] with { Input = $"{commands[^1].Input}{line[1..]}\n" };
            else
                commands.Add(new EtcdctlCommand([.. Word().Matches(line).Select(m => m.Value.Trim('"'))], null));
        }
        var batches = new List<List<EtcdctlCommand>>();
        foreach (var command in commands)
        {
            if (command.IsWatch && batches is [.., [{ IsWatch: true }, ..] watches])
                watches.Add(command);
            else
                batches.Add([command]);
        }
        return batches;
    }

    /// <returns>The normalized exit code, standard output and standard error.</returns>
    public async Task<string> RunAsync(EtcdctlCommand command, int timeoutFactor = 1)
    {
        var arguments = command.Arguments.Select(a => a.Replace("$lease", lease, StringComparison.Ordinal)).ToArray();
        var result = await Etcdctl.RunAsync(
            etcdctl,
            cluster.Certificates is null ? member.Endpoint : member.ClientUrl,
            arguments,
            command.Input,
            cluster.Certificates,
            timeoutFactor
        );
        if (GrantedLease().Match(result.Output) is { Success: true } granted)
            lease = granted.Groups[1].Value;
        var response = $"exit {result.ExitCode}\n{Normalize(result.Output)}{Normalize(result.Error)}";
        // Status values and hashes are specific to each server, so only their presence is compared.
        return arguments.Contains("endpoint") ? Number().Replace(response, "<number>") : response;
    }

    /// <summary>
    /// Replaces addresses, IDs, terms, sizes, versions, durations and remaining TTLs with placeholders.
    /// </summary>
    public string Normalize(string text)
    {
        // All members share one placeholder, because commands go to the leader and any member can be the leader.
        foreach (var each in cluster.Members)
        {
            text = text.Replace(each.Endpoint, "<client>", StringComparison.Ordinal)
                .Replace($"127.0.0.1:{each.PeerPort}", "<peer>", StringComparison.Ordinal);
        }
        if (lease.Length > 0)
            text = text.Replace(lease, "<lease>", StringComparison.Ordinal);
        text = JsonId().Replace(text, "$1<id>");
        text = FieldId().Replace(text, "$1 <id>");
        text = LeaseId().Replace(text, "$1 <id>");
        text = HexId().Replace(text, "<id>");
        text = Duration().Replace(text, "<duration>");
        text = LogPrefix().Replace(text, "$1<log line> ");
        text = Remaining().Replace(text, "remaining(<seconds>)");
        // The keys of a lease are listed in hash order.
        text = AttachedKeys()
            .Replace(text, keys =>
                $"attached keys([{string.Join(' ', keys.Groups[1].Value.Split(' ').Order(StringComparer.Ordinal))}])"
            );
        text = Size().Replace(text, "<size>");
        text = Version().Replace(text, "<version>");
        text = TableRule().Replace(text, "+");
        var lines = text.Split('\n').Select(line => Spaces().Replace(line, " ").TrimEnd());
        // Members are listed in ID order, and IDs are random.
        return string.Join(
            '\n',
            text.Contains("started", StringComparison.Ordinal) ? lines.Order(StringComparer.Ordinal) : lines
        );
    }

    [GeneratedRegex("""[^\s"]*"[^"]*"|\S+""")]
    private static partial Regex Word();

    [GeneratedRegex("lease ([0-9a-f]{8,16}) granted")]
    private static partial Regex GrantedLease();

    [GeneratedRegex(
        """("(?:cluster_id|member_id|raft_term|ID|leader|raftIndex|raftAppliedIndex|raftTerm"""
            + """|dbSize|dbSizeInUse|hash|took)":\s*)"?[^",}\]]+"?"""
    )]
    private static partial Regex JsonId();

    [GeneratedRegex("""("(?:ClusterID|MemberID|RaftTerm|ID|Leader)" :) \d+""")]
    private static partial Regex FieldId();

    [GeneratedRegex("""("Lease" :) [1-9]\d*""")]
    private static partial Regex LeaseId();

    [GeneratedRegex(@"\b[0-9a-f]{12,16}\b")]
    private static partial Regex HexId();

    [GeneratedRegex(@"\b[0-9.]+(?:ms|µs|ns|s)\b")]
    private static partial Regex Duration();

    [GeneratedRegex(@"(^|\n)(?:\{""level""[^\n]*\}|\d{4}/\d\d/\d\d \d\d:\d\d:\d\d)")]
    private static partial Regex LogPrefix();

    [GeneratedRegex(@"remaining\(\d+s?\)|remaining\(<duration>\)")]
    private static partial Regex Remaining();

    [GeneratedRegex(@"\b\d+(?:\.\d+)? [kM]?B\b")]
    private static partial Regex Size();

    [GeneratedRegex(@"\b3\.\d+\.\d+\b")]
    private static partial Regex Version();

    [GeneratedRegex(@"attached keys\(\[([^\]]*)\]\)")]
    private static partial Regex AttachedKeys();

    [GeneratedRegex(@"\+[-+]+\+|[┌└├][─┬┴┼]+[┐┘┤]")]
    private static partial Regex TableRule();

    [GeneratedRegex(@"\b\d+\b")]
    private static partial Regex Number();

    [GeneratedRegex(" {2,}")]
    private static partial Regex Spaces();
}
