using System.Threading.Channels;
using Grpc.Core;
using Store.Backup.Administration;
using Store.Backup.Format;
using Store.Backup.Monitoring;
using Store.Backup.Planning;
using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Loops;

/// <summary>Serves <c>Backup.Administer</c>. Any agent can, whether it is active or not.</summary>
sealed class AgentAdministration(AgentOptions options, AgentServices services, AgentState state, TimeProvider time)
{
    /// <summary>The agent's failures after which a requested backup counts as failed. One may be unrelated.</summary>
    const int MaxFailures = 3;

    const int PollsPerReport = 50;
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    public async Task RespondAsync(
        AdministerRequest request,
        IClientStreamWriter<AgentResponse> responses,
        CancellationToken cancellationToken
    )
    {
        // The member repeats a query whose agent disconnects before its first response.
        await responses.WriteAsync(new() { Administer = new() }, cancellationToken);
        var lines = Channel.CreateUnbounded<string>();
        var running = RunAsync(request, lines.Writer, cancellationToken);
        try
        {
            await foreach (var line in lines.Reader.ReadAllAsync(cancellationToken))
                await responses.WriteAsync(new() { Administer = new() { Progress = line } }, cancellationToken);
        }
        finally
        {
            await ((Task)running).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        await responses.WriteAsync(new() { Administer = await running }, cancellationToken);
    }

    async Task<AdministerResponse> RunAsync(
        AdministerRequest request,
        ChannelWriter<string> lines,
        CancellationToken cancellationToken
    )
    {
        try
        {
            var member = await services.Member.StatusAsync(cancellationToken);
            var lineage = services.Lineages.In(member.DirectoryPath);
            var location = new ManagedLocation(services.Encryption, services.Key, time)
            {
                Cluster = new(member, lineage, options.ClusterName, options.Retention),
                FullInterval = options.Schedule.FullInterval,
                Progress = line => lines.TryWrite(line),
            };
            // The second location has its own backups, which its loop takes and releases in the background.
            if (request.Operation == BackupAdministration.Release)
                state.Second?.Release(request.Hold);
            return request.Operation == BackupAdministration.Take
                ? await TakeAsync(location, member.DirectoryPath, request.Hold, cancellationToken)
                : await LocationOperations.RunAsync(location, request, cancellationToken);
        }
        finally
        {
            lines.Complete();
        }
    }

    async Task<AdministerResponse> TakeAsync(
        ManagedLocation location,
        string directory,
        string hold,
        CancellationToken cancellationToken
    )
    {
        var content = await location.Catalog.ReadAsync(directory, cancellationToken);
        BackupHolds.RequireFree(content, directory, hold, backupId: null);
        var head = await services.Member.HeaderAsync(0, withHash: false, cancellationToken)
            ?? throw new BackupException(BackupFailure.Member, "the member has not reported its revision");
        var full = NextBackup.NewestFull(services.Lineages.In(directory).Past(content).Backups);
        var previous = full?.Id;
        state.RequestSecondFull(hold, time.GetUtcNow());
        // A backup that was already running lacks the latest writes.
        while (full is null || full.Id == previous || full.Position < new Position(head.Revision, head.AppliedIndex))
        {
            var id = await WaitForFullAsync(full?.Id ?? "", location.Progress, cancellationToken);
            content = await location.Catalog.ReadAsync(directory, cancellationToken);
            full = content.Backups.FirstOrDefault(backup => backup.Id == id)
                ?? throw new BackupException(BackupFailure.Damaged, $"the new backup {id} cannot be read");
        }
        return await BackupHolds.KeepAsync(location, new() { Backup = full.Id, Hold = hold }, cancellationToken);
    }

    /// <summary>Lets the backup loop take a full backup after another, and returns its ID.</summary>
    async Task<string> WaitForFullAsync(string after, Action<string> progress, CancellationToken cancellationToken)
    {
        var request = new FullBackupRequest(after, time.GetUtcNow());
        // The status may still show an older backup than the listing.
        var known = state.Status.LastFull?.Id;
        HashSet<FailedAttempt> failures = [];
        try
        {
            for (var poll = 1; ; poll++)
            {
                var status = state.Status;
                if (
                    status.LastFull is { Id: var id }
                    && id != after
                    && (id != known || string.CompareOrdinal(id, after) > 0)
                )
                    return id;
                if (status.LastFailure is { } failure && failure.At > request.Since && failures.Add(failure))
                    progress($"warning: {failure.Message}");
                if (failures.Count == MaxFailures)
                    throw new BackupException(
                        BackupFailure.Unreachable,
                        $"the backup has failed: {status.LastFailure?.Message}"
                    );
                if (poll % PollsPerReport == 0)
                    progress($"waiting for the full backup, {(time.GetUtcNow() - request.Since).TotalSeconds:0} s");
                state.Request(requests => requests with { Direct = requests.Direct ?? request });
                await Task.Delay(PollInterval, time, cancellationToken);
            }
        }
        finally
        {
            state.Request(requests => requests with { Direct = null });
        }
    }
}
