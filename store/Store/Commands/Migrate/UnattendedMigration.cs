using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Store.Agent;
using Store.Agent.Startup;
using Store.Config;
using Store.Node.Bootstrap;
using Store.Storage;

namespace Store.Commands.Migrate;

/// <summary>
/// A <see cref="Migration"/> without a terminal, as in the operator's pods. It reports progress and failures at
/// `/status`, retries after every failure, and returns only when the store can replace etcd.
/// </summary>
/// <param name="open">The way to etcd, with what its files hold now.</param>
/// <param name="switchFile">Says "true" when it is time to switch over.</param>
/// <param name="pod">Its own, where it runs in one.</param>
sealed class UnattendedMigration(
    Func<Action<string>, EtcdSource> open,
    ServerOptions member,
    string switchFile,
    PodIdentity? pod,
    Action<string> log
)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    static readonly TimeSpan StatusInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan SwitchFileInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>Why the switch file could not be read, as it was told last.</summary>
    string? unreadable;
    volatile MigrationStatus report = new() { Stage = nameof(MigrationStage.Copying) };

    public async Task RunAsync(Uri listen, CancellationToken stopping)
    {
        var (clusterId, self, _) = InitialMembership.Of(member);
        if (SnapshotRestore.IsDone(member.DataDirectory, member.WalDirectory, new(clusterId, self)))
        {
            log($"{member.DataDirectory} holds this member already");
            return;
        }
        await using var server = await SidecarServer.ListenPlaintextAsync("listen-status-urls", listen, application =>
            application.Run(ServeStatusAsync)
        );
        while (!await TryAsync(stopping))
            await Task.Delay(RetryDelay, stopping);
    }

    /// <summary>False when something is wrong.</summary>
    async Task<bool> TryAsync(CancellationToken stopping)
    {
        try
        {
            using var etcd = open(log);
            if (pod is not null)
                await RequireAnotherKubernetesAsync(etcd, pod, stopping);
            var migration = new Migration(
                etcd,
                member,
                new(UntilRequestedAsync, $"{switchFile} says when to switch over"),
                log
            );
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var watching = WatchAsync(etcd, migration, ending.Token);
            try
            {
                await migration.RunAsync(stopping);
                return true;
            }
            finally
            {
                await ending.CancelAsync();
                await watching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
        }
        catch (Exception e) when (MigrationException.IsExpected(e))
        {
            var reason = e switch
            {
                MigrationException known => known.Reason,
                BackupException => MigrationFailure.CredentialsInvalid,
                _ => MigrationFailure.Failed,
            };
            if (report.Message != e.Message)
                log(e.Message);
            report = report with { Reason = reason.ToString(), Message = e.Message };
            return false;
        }
    }

    /// <summary>It would have to go on while its own Kubernetes writes nothing.</summary>
    static async Task RequireAnotherKubernetesAsync(EtcdSource etcd, PodIdentity pod, CancellationToken stopping)
    {
        if (
            await etcd.ValueAsync($"/registry/pods/{pod.Namespace}/{pod.Name}", stopping) is { } held
            && held.Span.IndexOf(System.Text.Encoding.UTF8.GetBytes(pod.Uid)) >= 0
        )
            throw new MigrationException(
                "this etcd is that of the Kubernetes that this pod runs in, which would stand still in the"
                    + " middle of the switch; run `store migrate` on its node instead",
                MigrationFailure.OwnKubernetes
            );
    }

    async Task UntilRequestedAsync(CancellationToken cancellation)
    {
        while (!IsRequested())
            await Task.Delay(SwitchFileInterval, cancellation);
    }

    bool IsRequested()
    {
        try
        {
            return File.ReadAllText(switchFile).Trim() == "true";
        }
        catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
        {
            // It comes when there is something to say.
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (unreadable != e.Message)
                log($"--switch-file cannot be read: {e.Message}");
            unreadable = e.Message;
            return false;
        }
    }

    /// <summary>Holds the copy against what etcd has, again and again.</summary>
    async Task WatchAsync(EtcdSource etcd, Migration migration, CancellationToken ending)
    {
        // Everything that etcd had then is in the copy.
        long? current = null;
        while (true)
        {
            var asked = Stopwatch.GetTimestamp();
            MigrationException? failure = null;
            long? newest = null;
            try
            {
                newest = await etcd.RevisionAsync(ending);
            }
            catch (MigrationException e)
            {
                failure = e;
            }
            await Task.Delay(StatusInterval, ending);
            var (stage, copied) = (migration.Stage, migration.Revision);
            if (newest is not null && copied >= newest)
                current = asked;
            // What was wrong is over when the copy is there.
            var over = stage != MigrationStage.Copying;
            report = new()
            {
                Stage = stage.ToString(),
                ClusterId =
                    migration.Cluster == 0 ? null : migration.Cluster.ToString("x16", CultureInfo.InvariantCulture),
                Revision = newest ?? report.Revision,
                CopiedRevision = copied,
                LagSeconds = current is { } then ? (long)Stopwatch.GetElapsedTime(then).TotalSeconds : null,
                Reason = failure?.Reason.ToString() ?? (over ? null : report.Reason),
                Message = failure?.Message ?? (over ? null : migration.RestartReason ?? report.Message),
            };
        }
    }

    Task ServeStatusAsync(HttpContext http)
    {
        if (http.Request.Path != "/status")
        {
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }
        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync(JsonSerializer.Serialize(report, MigrationJson.Default.MigrationStatus));
    }
}

/// <summary>As Kubernetes names it.</summary>
sealed record PodIdentity(string Namespace, string Name, string Uid);

/// <summary>What `/status` answers.</summary>
sealed record MigrationStatus
{
    public required string Stage { get; init; }
    public string? ClusterId { get; init; }

    /// <summary>Of etcd.</summary>
    public long? Revision { get; init; }
    public long? CopiedRevision { get; init; }

    /// <summary>How long ago etcd had nothing that the copy has not.</summary>
    public long? LagSeconds { get; init; }

    /// <summary>A <see cref="MigrationFailure"/>; null while all is well.</summary>
    public string? Reason { get; init; }
    public string? Message { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(MigrationStatus))]
sealed partial class MigrationJson : JsonSerializerContext;
