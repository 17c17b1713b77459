using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Store.Agent.Startup;
using Store.Client;
using Store.Config;
using Store.Replication.Following;
using Store.Replication.Sources;
using Store.Storage.Restore;

namespace Store.Commands.Migrate;

/// <summary>
/// Runs a <see cref="Migration"/> without a terminal, for example in a pod managed by the operator. Reports progress
/// and failures at <c>/status</c>, retries after every failure, and returns only when StoreCluster is ready to replace
/// etcd.
/// </summary>
/// <param name="open">Connects to etcd with the current contents of the credential files.</param>
/// <param name="switchFile">The file that triggers the switchover when it contains "true".</param>
/// <param name="pod">The identity of the current pod, or <c>null</c> when not running in a pod.</param>
sealed class UnattendedMigration(
    Func<EtcdClient> open,
    ServerOptions member,
    string switchFile,
    PodIdentity? pod,
    Action<string> log
)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(5);
    static readonly TimeSpan StatusInterval = TimeSpan.FromSeconds(1);
    static readonly TimeSpan SwitchFileInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>The last logged error from reading the switch file, used to suppress duplicate messages.</summary>
    string? lastReadError;
    volatile MigrationStatus report = new() { Stage = nameof(MigrationStage.Copying) };

    public async Task RunAsync(Uri listen, CancellationToken stopping)
    {
        var (clusterId, self, _) = Migration.MembershipOf(member);
        if (SnapshotRestore.IsRestored(member.DataDirectory, member.WalDirectory, new(clusterId, self)))
        {
            log($"{member.DataDirectory} already contains this member's data");
            return;
        }
        await using var server = await SidecarServer.ListenPlaintextAsync("listen-status-urls", listen, application =>
            application.Run(ServeStatusAsync)
        );
        while (!await TryAsync(stopping))
            await Task.Delay(RetryDelay, stopping);
    }

    /// <summary>Runs the migration once. Returns <c>false</c> if it failed and should be retried.</summary>
    async Task<bool> TryAsync(CancellationToken stopping)
    {
        try
        {
            using var etcd = open();
            if (pod is not null)
                await RejectCircularDependencyAsync(etcd, pod, stopping);
            var migration = new Migration(
                etcd,
                member,
                new(UntilRequestedAsync, $"waiting for {switchFile} to request the switchover"),
                log
            );
            using var ending = CancellationTokenSource.CreateLinkedTokenSource(stopping);
            var watching = UpdateStatusAsync(etcd, migration, ending.Token);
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
                MigrationException known => known.Failure,
                ReplicationException known => known.Failure,
                ClientException => SourceFailure.CredentialsInvalid,
                _ => SourceFailure.Failed,
            };
            if (report.Message != e.Message)
                log(e.Message);
            report = report with { Reason = reason.ToString(), Message = e.Message };
            return false;
        }
    }

    /// <summary>
    /// Rejects the migration if the source etcd stores the data of the Kubernetes cluster in which this pod runs. That
    /// Kubernetes cluster would be read-only during the switchover and could not complete the migration.
    /// </summary>
    static async Task RejectCircularDependencyAsync(EtcdClient etcd, PodIdentity pod, CancellationToken stopping)
    {
        if (await pod.IsStoredInAsync(etcd, stopping))
            throw new MigrationException(
                "the source etcd backs the Kubernetes cluster that runs this pod, so the switchover would make that"
                    + " cluster read-only; run `store kubeadm migrate` or `store migrate` on the etcd nodes"
                    + " instead",
                SourceFailure.CircularDependency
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
            // The file may not exist until the switchover is requested.
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            if (lastReadError != e.Message)
                log($"--promote-file cannot be read: {e.Message}");
            lastReadError = e.Message;
            return false;
        }
    }

    /// <summary>Periodically compares the copy's revision with etcd's and updates the reported status.</summary>
    async Task UpdateStatusAsync(EtcdClient etcd, Migration migration, CancellationToken ending)
    {
        // The most recent timestamp at which the copy was known to be up to date with etcd.
        long? caughtUpAt = null;
        while (true)
        {
            var requestedAt = Stopwatch.GetTimestamp();
            ReplicationException? failure = null;
            long? newest = null;
            try
            {
                newest = (await etcd.StatusAsync(ending)).Header.Revision;
            }
            catch (ReplicationException e)
            {
                failure = e;
            }
            await Task.Delay(StatusInterval, ending);
            var stage = migration.Stage;
            var copied = migration.Revision;
            if (newest is not null && copied >= newest)
                caughtUpAt = requestedAt;
            // Previous errors are cleared once the snapshot has been copied.
            var isCopied = stage != MigrationStage.Copying;
            report = new()
            {
                Stage = stage.ToString(),
                ClusterId =
                    migration.Cluster == 0 ? null : migration.Cluster.ToString("x16", CultureInfo.InvariantCulture),
                Revision = newest ?? report.Revision,
                CopiedRevision = copied,
                LagSeconds = caughtUpAt is { } timestamp
                    ? (long)Stopwatch.GetElapsedTime(timestamp).TotalSeconds
                    : null,
                Reason = failure?.Failure.ToString() ?? (isCopied ? null : report.Reason),
                Message = failure?.Message ?? (isCopied ? null : migration.RestartReason ?? report.Message),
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

/// <summary>The response body of <c>/status</c>.</summary>
sealed record MigrationStatus
{
    public required string Stage { get; init; }
    public string? ClusterId { get; init; }

    /// <summary>The current revision of the source etcd cluster.</summary>
    public long? Revision { get; init; }
    public long? CopiedRevision { get; init; }

    /// <summary>The replication lag: the number of seconds since the copy was last known to be up to date.</summary>
    public long? LagSeconds { get; init; }

    /// <summary>The name of a <see cref="SourceFailure"/>, or <c>null</c> if there is no error.</summary>
    public string? Reason { get; init; }
    public string? Message { get; init; }
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(MigrationStatus))]
sealed partial class MigrationJson : JsonSerializerContext;
