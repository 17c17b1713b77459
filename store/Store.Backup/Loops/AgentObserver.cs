using Microsoft.Extensions.Logging;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Store.Backup.Planning;

namespace Store.Backup.Loops;

/// <summary>
/// Gathers what the planner needs, and publishes it as the agent's status. Between listings, it keeps the backups up to
/// date with the changes that the agent has made or followed. Only the backup loop uses it.
/// </summary>
sealed class AgentObserver(AgentServices services, AgentState state, TimeProvider time, ILogger logger)
{
    /// <summary>Members and leaders change too rarely to justify querying all members at every step.</summary>
    static readonly TimeSpan RankingInterval = TimeSpan.FromSeconds(3);

    readonly ChangeLog log = new(logger);
    (string Directory, CatalogContent Content)? known;
    (int? Value, TimeSpan Until) rank;

    /// <summary>The directory in which the last listing has found a full backup.</summary>
    string? directoryWithFull;

    /// <summary>Makes the next step a listing.</summary>
    public void Forget() => known = null;

    public void Apply(IReadOnlyCollection<Manifest> removed, IReadOnlyCollection<Manifest> added)
    {
        if (known is var (directory, content) && removed.Count + added.Count > 0)
            known = (
                directory,
                content.Replace(removed, [.. added.Where(backup => backup.DirectoryPath == directory)])
            );
    }

    /// <param name="draft">The running full backup, which may start a history.</param>
    public async Task ListAsync(MemberStatus member, Manifest? draft, CancellationToken stopping)
    {
        var directory = member.DirectoryPath;
        await services.Encryption.CheckAsync(directory, stopping);
        var newHistory = draft is { IsStreamed: true } ? draft.History : null;
        var content = await services.Catalog.ReadAsync(directory, member.IsStreamed, newHistory, stopping);
        await services.PlaintextRetention.RequireNoCloneAsync(directory, content, stopping);
        log.Unusable(content.UnusableSummary);
        var hasFull = content.All.Any(backup => backup.IsFull);
        if (!hasFull && directoryWithFull == directory)
        {
            var lost = new BackupException(BackupFailure.Damaged, $"{services.Location}: the backups have disappeared");
            state.RecordFailure(lost, time.GetUtcNow());
            AgentLog.Unusable(logger, lost.Message);
        }
        directoryWithFull = hasFull ? directory : null;
        known = (directory, content);
    }

    /// <summary>Returns <c>null</c> if the member has nothing to back up yet.</summary>
    public async Task<AgentObservation?> ObserveAsync(TimeSpan uptime, Manifest? draft, CancellationToken stopping)
    {
        var member = await services.Member.StatusAsync(stopping);
        if (!member.HasIncarnation)
        {
            log.Role("inactive: the cluster has not elected its first leader");
            return null;
        }
        var (now, directory) = (time.GetUtcNow(), member.DirectoryPath);
        var content = known?.Directory == directory ? known.Value.Content : null;
        draft = draft?.DirectoryPath == directory ? draft : null;
        var notCompared = content is null ? null : await CompareAsync(member, content, draft, stopping);
        var lineage = services.Lineages.In(directory);
        if (content is not null)
        {
            state.Observe(member, content, lineage, now);
            log.Clones(state.Status);
            await RankAsync(member, uptime, stopping);
        }
        return new(member, content, lineage, now, uptime)
        {
            Rank = rank.Value,
            NotCompared = notCompared,
            Draft = draft,
            Requests = state.Requests,
            LastVerification = state.Status.LastVerification,
            KeyId = services.KeyId,
        };
    }

    /// <summary>
    /// Compares the backups with the member. The status is also needed while the member cannot respond to that, so a
    /// failure only prevents writing.
    /// </summary>
    /// <returns>The failure, or <c>null</c> if the lineage is current.</returns>
    async Task<BackupException?> CompareAsync(
        MemberStatus member,
        CatalogContent content,
        Manifest? draft,
        CancellationToken stopping
    )
    {
        if (!member.HasLeader)
            return new(BackupFailure.Member, "the member has no leader");
        try
        {
            await services.Lineages.RefreshAsync(member, content, draft, stopping);
            return null;
        }
        catch (BackupException e)
        {
            return e;
        }
    }

    async Task RankAsync(MemberStatus member, TimeSpan uptime, CancellationToken stopping)
    {
        if (uptime < rank.Until)
            return;
        var order = AgentRanking.Order(await services.Member.AllStatusesAsync(stopping));
        rank = (AgentRanking.RankOf(member.MemberId, order), uptime + RankingInterval);
        log.Role(AgentRanking.Describe(rank.Value, order));
    }

    /// <summary>Logs observations only when they change.</summary>
    sealed class ChangeLog(ILogger logger)
    {
        string? role;
        IReadOnlyList<string> unusable = [];
        IReadOnlyList<string> clones = [];

        public void Role(string current)
        {
            if (current != role)
                AgentLog.RoleChanged(logger, current);
            role = current;
        }

        public void Unusable(IReadOnlyList<string> problems)
        {
            foreach (var problem in problems.SequenceEqual(unusable) ? [] : problems)
                AgentLog.Unusable(logger, problem);
            unusable = problems;
        }

        public void Clones(AgentStatus status)
        {
            if (status is not { BackupSet: { } own, Clones: [_, ..] } || status.Clones.SequenceEqual(clones))
                return;
            clones = status.Clones;
            var list = string.Join(", ", clones);
            AgentLog.CloneFound(logger, own, list);
        }
    }
}
