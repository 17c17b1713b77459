using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.State.Auth;
using Store.State.Engine;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Links;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Quotas;
using Store.State.Requests;
using Store.State.Slicing;
using Store.State.Tenants;
using Store.State.Time;
using Store.State.Views;
using Store.State.Writes;

namespace Store.State.Commands;

/// <summary>
/// The mutable tables of the state machine and the classes that change them. The handlers of the
/// <see cref="CommandTable"/> work on it, and only on the thread that applies entries.
/// </summary>
sealed class AppliedState
{
    readonly ResponseMemoryLimit responseLimit;

    public AppliedState(
        IKeyValueEngine engine,
        ViewSources sources,
        AppliedBatch batch,
        ResponseMemoryLimit responseLimit,
        long maxBatchBytes
    )
    {
        this.responseLimit = responseLimit;
        Auth = new AuthTable(batch);
        Usage = new UsageTable(batch, Auth);
        Store = new MvccStore(sources, batch, Usage.Record, maxBatchBytes) { OnHistoryAdded = HistoryMemory.Add };
        Leases = new LeaseTable(batch);
        Cluster = new ClusterTable(batch);
        Links = new ReplicationTable(batch);
        Times = new RevisionTimeWriter(batch, engine);

        Quota = new Quota(Store, Leases, Cluster);
        TenantQuota = new TenantQuota(Store, Leases, Auth, Usage, Quota);
        Keys = new KeyValueWriter(Store, Leases, Usage, responseLimit, Operations);
        Compactions = new CompactionRunner(Store, Auth, Usage, Times, Links);

        var skipper = new RevisionSkipper(Store, Auth, Links);
        Tenants = new TenantRunner(Store, Auth, Leases, Usage);
        TenantOperations = new TenantOperationRunner(Store, Keys, Auth, Leases, Usage, Tenants, skipper);
        TenantRoles = new TenantRoles(Auth, Tenants);

        var definitions = new TenantDefinitions(Auth, Tenants);
        var leases = new LeaseReplicator(Leases, Usage, Auth);
        var standby = new ClusterReplicator(Store, Keys, Auth, Usage, Leases, leases, Compactions, skipper);
        var receiver = new TenantReplicator(Store, Keys, Leases, leases, definitions, Quota, skipper);
        var slicedRevision = new SlicedRevision(Store, Links, standby);
        var staged = new StagedRevision(engine, Store, Links, standby);
        var restores = new KeyUndoRunner(Store, Auth, Quota, TenantQuota, Operations);
        Slices = new SliceRunner(
            batch,
            Store,
            Leases,
            Keys,
            restores,
            sliced => sliced.HasParts ? staged.Continue(sliced) : slicedRevision.Continue(sliced),
            responseLimit
        );

        ReplicatedLeases = leases;
        var failover = new FailoverRunner(Store, Auth, Tenants, TenantOperations, skipper);
        Epochs = new EpochRunner(Store, Auth, Links, leases, failover);
        Sites = new SiteRunner(Store, Auth, Links, Epochs, failover);
        Copies = new CopyRunner(engine, batch, Cluster, Links, Epochs);
        var batches = new LinkBatchRunner(
            Store,
            Cluster,
            Links,
            standby,
            receiver,
            slicedRevision,
            staged,
            Slices,
            Copies
        );
        Fences = new FenceRunner(Store, Auth, Links, leases);
        LinkSteps = new LinkStepRunner(Auth, Usage, Links, TenantOperations, leases, batches, Copies, Epochs);
        LinkRequests = new LinkRequestRunner(
            Store,
            Auth,
            Usage,
            Links,
            TenantOperations,
            definitions,
            Fences,
            LinkSteps
        );
    }

    public AuthTable Auth { get; }

    public UsageTable Usage { get; }

    public HistoryMemory HistoryMemory { get; } = new();

    public MvccStore Store { get; }

    public LeaseTable Leases { get; }

    public ClusterTable Cluster { get; }

    public ReplicationTable Links { get; }

    public RevisionTimeWriter Times { get; }

    public Quota Quota { get; }

    public TenantQuota TenantQuota { get; }

    public KeyValueWriter Keys { get; }

    public CompactionRunner Compactions { get; }

    public TenantRunner Tenants { get; }

    public TenantOperationRunner TenantOperations { get; }

    public TenantRoles TenantRoles { get; }

    public LeaseReplicator ReplicatedLeases { get; }

    public EpochRunner Epochs { get; }

    public SiteRunner Sites { get; }

    public CopyRunner Copies { get; }

    public FenceRunner Fences { get; }

    public LinkRequestRunner LinkRequests { get; }

    public LinkStepRunner LinkSteps { get; }

    public SliceRunner Slices { get; }

    /// <summary>
    /// The total <see cref="CommandCost.KeyVisits"/> of all commands so far, including rejected ones.
    /// </summary>
    public long KeyVisits { get; set; }

    public OperationCounter Operations { get; } = new();

    /// <summary>Whether a local request waits for the current command. It must not affect the state.</summary>
    public bool IsAwaited => responseLimit.IsAwaited;

    /// <summary>Returns a response header with the revision that includes the current command's changes.</summary>
    public ResponseHeader Header() => Responses.Header(Store.Reader.Current);

    /// <summary>Returns the tenant of the command's user, or <c>null</c> if the user belongs to none.</summary>
    public Tenant? TenantOf(Command command) => Auth.View.TenantOf(command.Username);

    /// <inheritdoc cref="StateView.KeyspaceStateOf"/>
    public KeyspaceState KeyspaceStateOf(uint tenant) => KeyspaceState.Of(Links.View, Auth.View.Tenants, tenant);
}
