using Store.Raft.Consensus;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Raft.Messages;

namespace Store.Raft.Tests;

/// <summary>
/// Runs a script. Lines that start with "> " are commands, the indented lines after a command are its expected output,
/// and all other lines are comments. "> quiet COMMAND" omits messages and disk writes from the output.
/// <code>
///   options NAME=N ...    Sets options for members added later: election, heartbeat, append-bytes, inflight,
///                         inflight-bytes, uncommitted-bytes.
///   add-nodes N           Creates a cluster of N voters.
///   add-blank I           Creates a member with an empty configuration, to be added by a membership change.
///   campaign I | tick I N | propose I TEXT ... | read I CONTEXT | transfer I TARGET | unreachable I J
///                         Calls the corresponding method on member I.
///   change I KIND J       Proposes a membership change: AddVoter, AddLearner, Promote, Remove or Update.
///   turn I                Processes one Ready of member I.
///   settle                Processes all Readies without delivering messages.
///   deliver [I->J]        Delivers the messages that are currently in flight.
///   drop I->J             Drops the messages that are currently in flight.
///   cut I->J | isolate I | heal
///                         Creates or heals a network partition.
///   stabilize             Runs until no Ready and no message remains.
///   tick-all N            Ticks all members N times and stabilizes after each tick.
///   slow-disk I           Queues the writes of member I.
///   persist I N           Completes the next N queued writes.
///   crash I [N]           Restarts member I from disk after N more of its queued writes have completed.
///   compact I INDEX       Compacts the log of member I up to INDEX.
///   snapshot I->J INDEX delivered|lost
///                         Sends a snapshot manually; stabilize sends snapshots automatically.
///   status I | log I      Prints the status or the log of member I.
/// </code>
/// </summary>
sealed class Script
{
    readonly TestCluster cluster = new();
    readonly SortedDictionary<NodeId, (RaftRole, Term, NodeId)> roles = [];
    readonly List<string> output = [];
    bool quiet;

    public Script()
    {
        cluster.ReadyProcessed = (member, ready) =>
        {
            foreach (var line in ScriptFormatter.Format(member.Id, ready))
            {
                if (!quiet || !line.Contains(" writes #"))
                    output.Add(line);
            }
            ShowRoles();
        };
        cluster.MessageSent = (message, isDelivered) =>
        {
            if (!quiet)
                output.Add(ScriptFormatter.Format(message) + (isDelivered ? "" : " (lost)"));
        };
    }

    /// <summary>Returns the script with the expected output of each command replaced by its actual output.</summary>
    public static string Run(string text)
    {
        var script = new Script();
        var result = new List<string>();
        foreach (var line in text.Split('\n'))
        {
            if (line.StartsWith("    ", StringComparison.Ordinal))
                continue;
            result.Add(line);
            if (!line.StartsWith("> ", StringComparison.Ordinal))
                continue;
            result.AddRange(
                script
                    .Execute(line[2..].Split(' ', StringSplitOptions.RemoveEmptyEntries))
                    .Select(output => "    " + output)
            );
        }
        return string.Join('\n', result);
    }

    List<string> Execute(string[] words)
    {
        output.Clear();
        quiet = words[0] == "quiet";
        if (quiet)
            words = words[1..];
        try
        {
            Dispatch(words[0], words[1..]);
            ShowRoles();
        }
        catch (InvariantException e)
        {
            output.Add($"INVARIANT VIOLATED: {e.Message[(e.Message.IndexOf(": ", StringComparison.Ordinal) + 2)..]}");
        }
        return output;
    }

    void Dispatch(string command, string[] words)
    {
        switch (command)
        {
            case "options":
                SetOptions(words);
                break;
            case "add-nodes":
                AddNodes(int.Parse(words[0]));
                break;
            case "add-blank":
                cluster.Add(Id(words[0]), MembershipConfig.Empty);
                break;
            case "campaign":
                Node(words[0]).Campaign();
                break;
            case "tick":
                Repeat(words, 1, () => Node(words[0]).Tick());
                break;
            case "propose":
                Show(Node(words[0]).Propose([.. words[1..].Select(TestCluster.Command)]));
                break;
            case "change":
                Show(
                    Node(words[0])
                        .Propose([TestCluster.Change(Enum.Parse<ConfigChangeKind>(words[1]), int.Parse(words[2]))])
                );
                break;
            case "read":
                Node(words[0]).ReadIndex(ulong.Parse(words[1]));
                break;
            case "transfer":
                Node(words[0]).TransferLeadership(Id(words[1]));
                break;
            case "unreachable":
                Node(words[0]).ReportUnreachable(Id(words[1]));
                break;
            case "turn":
                cluster.ProcessReady(Member(words[0]));
                break;
            case "settle":
                cluster.Settle();
                break;
            case "deliver":
                cluster.Deliver(words.Length == 0 ? _ => true : OnLink(words[0]));
                break;
            case "drop":
                cluster.InFlight.RemoveAll(new Predicate<Message>(OnLink(words[0])));
                break;
            case "cut":
                cluster.Cut(ParseLink(words[0]).From, ParseLink(words[0]).To);
                break;
            case "isolate":
                cluster.Isolate(int.Parse(words[0]));
                break;
            case "heal":
                cluster.Heal();
                break;
            case "stabilize":
                cluster.Stabilize();
                break;
            case "tick-all":
                cluster.Tick(int.Parse(words[0]));
                break;
            case "slow-disk":
                cluster.SlowDisks.Add(Id(words[0]));
                break;
            case "persist":
                Member(words[0]).Sync(int.Parse(words[1]));
                break;
            case "crash":
                cluster.Restart(Id(words[0]), words.Length > 1 ? int.Parse(words[1]) : 0);
                break;
            case "compact":
                Member(words[0]).Compact(new(ulong.Parse(words[1])));
                break;
            case "snapshot":
                ReportSnapshot(words);
                break;
            case "status":
                ShowStatus(Node(words[0]).Status);
                break;
            case "log":
                ShowLog(Node(words[0]));
                break;
            default:
                throw new ArgumentException($"unknown command: {command}", nameof(command));
        }
    }

    void SetOptions(string[] settings)
    {
        var options = new RaftOptions { Id = new(1) };
        foreach (var setting in settings.Select(s => s.Split('=')))
        {
            var n = int.Parse(setting[1]);
            options = setting[0] switch
            {
                "election" => options with { ElectionTimeoutTicks = n },
                "heartbeat" => options with { HeartbeatTicks = n },
                "append-bytes" => options with { MaxAppendBytes = n },
                "inflight" => options with { MaxInflightAppends = n },
                "inflight-bytes" => options with { MaxInflightBytes = n },
                "uncommitted-bytes" => options with { MaxUncommittedBytes = n },
                _ => throw new ArgumentException($"unknown option: {setting[0]}", nameof(settings)),
            };
        }
        cluster.ConfigureOptions = o => options with { Id = o.Id };
    }

    void AddNodes(int count)
    {
        var config = MembershipConfig.Of(Enumerable.Range(1, count).Select(i => new NodeId((ulong)i)));
        foreach (var id in config.Voters)
            cluster.Add(id, config);
    }

    void ReportSnapshot(string[] words)
    {
        var (from, to) = ParseLink(words[0]);
        var member = cluster[from];
        member.SnapshotsNeeded.Clear();
        var index = new LogIndex(ulong.Parse(words[1]));
        if (words[2] == "delivered")
        {
            var snapshot = new SnapshotMetadata(
                index,
                member.Applied[(int)index.Value - 1].Term,
                member.AppliedPoint.Config
            );
            cluster.InFlight.Add(
                new Message.InstallSnapshot(member.Id, new((ulong)to), member.Node.Status.Term, snapshot)
            );
        }
        member.Node.ReportSnapshot(new((ulong)to), index, words[2] == "delivered");
    }

    void Show(ProposeError error)
    {
        if (error != ProposeError.None)
            output.Add($"rejected: {error}");
    }

    void ShowRoles()
    {
        foreach (var (id, member) in cluster.Members)
        {
            var status = member.Node.Status;
            var now = (status.Role, status.Term, status.Leader);
            if (!roles.TryGetValue(id, out var before))
                before = (RaftRole.Follower, Term.Zero, NodeId.None);
            roles[id] = now;
            if (now == before)
                continue;
            var leaderSuffix =
                status.Role != RaftRole.Follower ? ""
                : status.Leader.IsNone ? ", no leader"
                : $", leader {status.Leader}";
            output.Add($"{id} is {status.Role} in term {status.Term}{leaderSuffix}");
        }
    }

    void ShowStatus(RaftStatus status)
    {
        output.Add(
            $"{status.Role} term {status.Term} commit {status.Commit} applied {status.Applied} log"
                + $" {status.FirstIndex}..{status.LastIndex}"
                + $" {status.Config}{(status.TransferTarget.IsNone ? "" : $" transferring to {status.TransferTarget}")}"
        );
        foreach (var f in status.Followers)
            output.Add(
                $"{f.Id}: {f.State} match {f.Match} next"
                    + $" {f.Next}{(f.IsLearner ? " learner" : "")}{(f.Active ? "" : " inactive")}"
            );
    }

    void ShowLog(RaftNode node)
    {
        for (var i = node.Status.FirstIndex; i <= node.Status.LastIndex; i = i.Next)
            output.Add(ScriptFormatter.Format(node.Log[i]));
    }

    TestMember Member(string id) => cluster.Members[Id(id)];

    RaftNode Node(string id) => Member(id).Node;

    static void Repeat(string[] words, int at, Action act)
    {
        for (var i = words.Length > at ? int.Parse(words[at]) : 1; i > 0; i--)
            act();
    }

    static NodeId Id(string text) => new(ulong.Parse(text));

    static (int From, int To) ParseLink(string text) =>
        (int.Parse(text.Split("->")[0]), int.Parse(text.Split("->")[1]));

    static Func<Message, bool> OnLink(string text)
    {
        var (from, to) = ParseLink(text);
        return message => message.From == new NodeId((ulong)from) && message.To == new NodeId((ulong)to);
    }
}
