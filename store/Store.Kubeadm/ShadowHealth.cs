using System.Net;
using System.Text.Json.Nodes;
using Store.Backup;
using Store.Backup.Format;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Telemetry.Logging;

namespace Store.Kubeadm;

/// <summary>Checks the shadow of a node and its backups. It needs neither etcd nor the API server.</summary>
sealed class ShadowHealth(ShadowPod pod) : IDisposable
{
    /// <summary>The thresholds of the alerts.</summary>
    static readonly TimeSpan MaxLag = TimeSpan.FromMinutes(1),
        MaxBackupAge = TimeSpan.FromMinutes(5);

    readonly Datastore shadow = new(pod.Credentials);
    readonly HttpClient http = new(new SocketsHttpHandler { UseProxy = false })
    {
        Timeout = NodeContext.ResponseTimeout,
    };

    /// <summary>Returns the address at which this node reaches a listener.</summary>
    public static IPAddress Reachable(IPAddress listening) =>
        listening.Equals(IPAddress.Any) ? IPAddress.Loopback
        : listening.Equals(IPAddress.IPv6Any) ? IPAddress.IPv6Loopback
        : listening;

    public Task<Finding> DescribeLinkAsync() => DescribeAsync(async () => Describe(await shadow.ReplicationAsync()));

    /// <param name="since">The time that the backups must cover. Earlier failures are ignored.</param>
    public Task<Finding> DescribeBackupsAsync(DateTimeOffset? since = null) =>
        DescribeAsync(async () =>
        {
            if (pod.AgentUrl is not { } url)
                return new("none, because the shadow was started without --location", IsHealthy: true);
            var status = await ReadStatusAsync(new(url));
            return CheckKey(pod.KeyFile, status) is { } problem
                ? new(problem, NeedsAction: true)
                : Describe(status, since ?? DateTimeOffset.UtcNow - MaxBackupAge);
        });

    public void Dispose()
    {
        shadow.Dispose();
        http.Dispose();
    }

    internal static Finding Describe(ReplicationStatus status)
    {
        var link = Describe(status.Cluster);
        return status.Epochs is [.., { Cause: EpochCause.Gap } gap]
            ? link with
            {
                Text = $"{link.Text}; the history has a gap from revision {gap.StartRevision} to {gap.InitialRevision}",
            }
            : link;
    }

    static Finding Describe(LinkStatus? link) =>
        link switch
        {
            null => new("starting"),
            { Link.Divergence: { } problem } => new(problem.Message, NeedsAction: true),
            { Progress.Problem: { } problem } => new(
                problem.Message,
                NeedsAction: problem.Reason
                    is not (
                        ProblemReason.SourceUnreachable
                        or ProblemReason.SourceNotReady
                        or ProblemReason.CopyPending
                    )
            ),
            { Progress: { TotalBytes: > 0 } copy } => new($"copied {ByteSize.FormatBinary(copy.CopiedBytes)} of etcd"),
            { Link.Verification: null } => new("comparing its keys with etcd's"),
            _ => new(
                $"{link.LagMs / 1000.0:0.0} s behind etcd at revision {link.Progress.Revision}, and verified through"
                    + $" revision {link.Link.Verification.Revision}",
                IsHealthy: link.LagMs < MaxLag.TotalMilliseconds
            ),
        };

    /// <summary>The status keeps the last failure after a later success.</summary>
    internal static Finding Describe(JsonNode agent, DateTimeOffset since)
    {
        var covered = (DateTimeOffset?)agent["recoverableTo"];
        var failure = agent["lastFailure"];
        if ((DateTimeOffset?)failure?["at"] is { } failed && failed > since && !(covered > failed))
            // The member rejects the agent until it has its copy.
            return new(
                $"the backup failed: {failure!["message"]}",
                NeedsAction: (string?)failure["failure"] != nameof(BackupFailure.Member)
            );
        var oldest = (DateTimeOffset?)agent["recoverableFrom"];
        return covered is { } time
            ? new(
                $"recoverable from {oldest?.UtcDateTime:s}Z to {time.UtcDateTime:s}Z"
                    + $" in {agent["location"]}"
                    + (agent["holes"] is JsonArray { Count: > 0 and var holes } ? $", with {holes} earlier holes" : ""),
                IsHealthy: time > since
            )
            : new("the location has no backup of the current timeline");
    }

    /// <summary>A restore needs the node's file, but the agent keeps its key if that is deleted or replaced.</summary>
    static string? CheckKey(string? file, JsonNode agent)
    {
        if (file is null || (string?)agent["keyId"] is not { } used)
            return null;
        if (!File.Exists(file))
            return $"their key {file} is missing; restore it from your copy";
        try
        {
            return BackupKey.Read(file).Id == used
                ? null
                : $"they use another key than {file}; put their key back, or run `store kubeadm shadow start` again";
        }
        catch (BackupException e)
        {
            return e.Message;
        }
    }

    static async Task<Finding> DescribeAsync(Func<Task<Finding>> describe)
    {
        try
        {
            var finding = await describe();
            return finding with { Text = ControlCharacters.Escape(finding.Text) };
        }
        catch (Exception e) when (e is RequestFailedException or HttpRequestException or TaskCanceledException)
        {
            return new($"no response ({e.Message}); see {NodeContext.LogsOf(ShadowPod.Name)}");
        }
    }

    async Task<JsonNode> ReadStatusAsync(Uri listening)
    {
        var address = new IPEndPoint(Reachable(IPAddress.Parse(listening.DnsSafeHost)), listening.Port);
        return JsonNode.Parse(await http.GetStringAsync(new Uri($"http://{address}/status")))!;
    }

    /// <param name="NeedsAction">Whether waiting does not help.</param>
    public sealed record Finding(string Text, bool IsHealthy = false, bool NeedsAction = false);
}
