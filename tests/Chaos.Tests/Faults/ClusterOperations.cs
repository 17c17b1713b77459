using Google.Protobuf;
using Grpc.Core;
using Store.Protocol;

namespace Chaos.Tests;

/// <summary>The routine work of a cluster's administrator.</summary>
static class ClusterOperations
{
    /// <summary>Removes a member, and adds its emptied host as a learner, which is then promoted.</summary>
    public static async Task ReplaceMemberAsync(Injection fault)
    {
        var host = await fault.ChooseHostAsync();
        // A removed member exits, and so does a joining member that cannot fetch the member list.
        host.ExpectedExits = [.. host.ExpectedExits, ExitCode.Success, ExitCode.Failure];
        await ChangeAsync(member => member is null ? null : new MemberRemoveRequest { ID = member.ID });
        host.Member.Kill();
        await Script.RunAsync($"rm -rf '{host.DataDirectory}'; sync -f '{host.Disk.MountPoint}'");
        fault.Note("removed");

        var add = new MemberAddRequest { PeerURLs = { host.PeerUrl }, IsLearner = true };
        await ChangeAsync(member => member is null ? add : null);
        host.BeginIncarnation();
        host.Member.Start();
        fault.Note("added");

        // etcd takes its ID from a peer's member list. A peer that is replaying its log after a power failure can still
        // list the removed member, and etcd then never joins (seed 220627248). The store must survive that too.
        if (!fault.Cluster.Options.IsStore)
        {
            await Wait.UntilAsync(
                async () => await FindMemberAsync(fault.Root, host) is { Name.Length: > 0 },
                description: $"{host} has joined"
            );
        }

        await Task.WhenAll(
            ChangeAsync(member => member!.IsLearner ? new MemberPromoteRequest { ID = member.ID } : null),
            fault.Random.OneIn(2) ? ProcessFaults.CutPowerAsync(fault) : Task.CompletedTask
        );
        await fault.Cluster.WaitUntilHealthyAsync([host]);
        host.ExpectedExits = [];

        Task ChangeAsync(Func<Member?, IMessage?> nextRequest) =>
            Wait.UntilAsync(
                async () =>
                    nextRequest(await FindMemberAsync(fault.Root, host)) is { } request
                        ? (await fault.Root.CallAsync(request)).ToString()
                        : null,
                description: $"the membership of {host} changes"
            );
    }

    public static async Task TransferLeadershipAsync(Injection fault)
    {
        var target = await FindMemberAsync(fault.Root, fault.Random.Pick(fault.Cluster.Hosts));
        if (target is not null && await fault.Cluster.FindLeaderAsync() is { } leader)
            await fault.Cluster.Connect(leader).CallAsync(new MoveLeaderRequest { TargetID = target.ID });
    }

    public static Task DefragmentAsync(Injection fault) => fault.Root.CallAsync(new DefragmentRequest());

    /// <summary>Replaces all certificates. For the store, which reloads its CA bundles, also the CAs.</summary>
    public static async Task RotateCertificatesAsync(Injection fault)
    {
        if (fault.Cluster.Options.IsStore)
            fault.Cluster.Certificates.AddNewCAs();
        await fault.Random.DelayAsync(0, 1);
        fault.Cluster.ReissueCertificates();
        await fault.Random.DelayAsync(0, 1);
        fault.Cluster.Certificates.RemoveOldCAs();
    }

    /// <summary>Lets the guest read a new gate, and takes away its permission for the previous one.</summary>
    public static async Task ChangePermissionsAsync(Injection fault)
    {
        var previous = Keys.Gates[$"{fault.Load.Gate}"].ToStringUtf8();
        var gate = Keys.Gates[$"{++fault.Load.Gate}"];
        var role = gate.ToStringUtf8();
        IMessage[] requests =
        [
            new AuthRoleAddRequest { Name = role },
            new AuthRoleGrantPermissionRequest
            {
                Name = role,
                Perm = new() { Key = gate },
            },
            new AuthUserGrantRoleRequest { User = Users.Guest, Role = role },
        ];
        // A request with an unknown outcome could take effect after the revocation, so no request is repeated.
        await fault.Root.RetryAsync(new AuthStatusRequest());
        foreach (var request in requests)
            if ((await fault.Root.CallAsync(request)).Response is null)
                break;
        await fault.Root.RetryAsync(
            fault.Random.OneIn(2)
                ? new AuthRoleDeleteRequest { Role = previous }
                : new AuthUserRevokeRoleRequest { Name = Users.Guest, Role = previous },
            StatusCode.FailedPrecondition
        );
    }

    static async Task<Member?> FindMemberAsync(Client root, Host host)
    {
        var list = (MemberListResponse)(await root.RetryAsync(new MemberListRequest { Linearizable = true })).Response!;
        return list.Members.SingleOrDefault(member => member.PeerURLs.Contains(host.PeerUrl));
    }
}
