using System.Buffers.Binary;
using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;
using Google.Protobuf;
using Operator.Controller.Members;
using Operator.Core.Auth;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Upgrades;
using Ports = Operator.Core.Model.Ports;

namespace Operator.Tests;

/// <summary>
/// Simulates the members' gRPC API in memory, so that the operator's real client can call the
/// <see cref="SimulatedStore"/>.
/// </summary>
/// <param name="tls">The simulated TLS layer, or <c>null</c> if a real handshake has already taken place.</param>
/// <param name="onCertificate">A callback that receives the certificates that a member presents.</param>
sealed class SimulatedMembers(
    SimulatedStore store,
    SimulatedTls? tls,
    WriteLog writes,
    MemberEndpoint endpoint,
    Action<string>? onCertificate
) : HttpMessageHandler
{
    const int FailedPrecondition = 9;
    const int Unknown = 2;
    const int NotFound = 5;
    const int Unavailable = 14;

    protected override async Task<HttpResponseMessage> SendAsync(
        HttpRequestMessage request,
        CancellationToken cancellationToken
    )
    {
        if (
            (store.At(endpoint.Ip) ?? store.Backups.AgentAt(endpoint.Ip, store.Groups)) is not { } process
            || store.ShouldDrop()
        )
            throw new HttpRequestException($"connection refused: {endpoint.Ip}");
        if (endpoint.Port == Ports.Client && !process.ServesClients)
            throw new HttpRequestException($"connection refused: {endpoint.Ip} is quiesced");
        if (endpoint.Port == Ports.Agent)
            return store.Backups.Respond(process, request, writes, isPlaintext: true);
        if (tls?.Handshake(process, endpoint, onCertificate) is { } rejection)
            throw new HttpRequestException("the TLS handshake failed", new AuthenticationException(rejection));
        if (request.RequestUri!.AbsolutePath == "/version")
            return new HttpResponseMessage(
                endpoint.Port == Ports.AgentControl ? HttpStatusCode.NotFound : HttpStatusCode.OK
            );
        if (endpoint.Port == Ports.AgentControl)
            return store.Backups.Respond(process, request, writes, isPlaintext: false);
        var body = (await request.Content!.ReadAsByteArrayAsync(cancellationToken))[5..];
        try
        {
            var method = request.RequestUri.AbsolutePath;
            if (process.ForgeResponse?.Invoke(method) is { } forged)
                return Respond(forged, 0, "");
            var setupPassword = request.Headers.TryGetValues(Store.Protocol.AuthSetup.PasswordHeader, out var setup)
                ? setup.First()
                : null;
            SimulatedAuth.EnforceRequireAuth(process, method, setupPassword);
            if (method == "/etcdserverpb.Auth/Authenticate")
                RequireLeader(process);
            if (LeaderOf(process) is not null || setupPassword is null || setupPassword != process.SetupPassword)
                SimulatedAuth.Authorize(
                    process,
                    method,
                    request.Headers.TryGetValues("token", out var token) ? token.First() : null,
                    process.RequiresClientCertificate
                        ? endpoint.Tls?.ClientCertificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false)
                        : null
                );
            var response = Respond(process, method, body);
            return store.ShouldDrop() ? throw new HttpRequestException("connection reset") : Respond(response, 0, "");
        }
        catch (SimulatedRejection rejected)
        {
            return Respond(null, rejected.Code, rejected.Message);
        }
    }

    IMessage Respond(StoreProcess process, string method, byte[] body) =>
        method switch
        {
            "/etcdserverpb.Maintenance/Status" => process.ForgedStatus ?? Status(process),
            "/etcdserverpb.Cluster/MemberList" => List(process, MemberListRequest.Parser.ParseFrom(body)),
            "/etcdserverpb.Cluster/MemberAdd" => writes.Write("MemberAdd", () =>
                Add(process, MemberAddRequest.Parser.ParseFrom(body))
            ),
            "/etcdserverpb.Cluster/MemberPromote" => writes.Write("MemberPromote", () =>
                Promote(process, MemberPromoteRequest.Parser.ParseFrom(body).ID)
            ),
            "/etcdserverpb.Cluster/MemberRemove" => writes.Write("MemberRemove", () =>
                Remove(process, MemberRemoveRequest.Parser.ParseFrom(body).ID)
            ),
            "/etcdserverpb.Maintenance/MoveLeader" => writes.Write("MoveLeader", () =>
                MoveLeader(process, MoveLeaderRequest.Parser.ParseFrom(body).TargetID)
            ),
            "/storecluster.backup.Backup/Role" => new RoleResponse { Name = SystemUser.BackupRole },
            _ when method.StartsWith(SimulatedAuth.Service, StringComparison.Ordinal) => HandleAuth(
                process,
                method,
                body
            ),
            _ when method.StartsWith(SimulatedTenants.Service, StringComparison.Ordinal) => HandleTenants(
                process,
                method[SimulatedTenants.Service.Length..],
                body
            ),
            _ when method.StartsWith(SimulatedMoves.Service, StringComparison.Ordinal) => HandleMoves(
                process,
                method[SimulatedMoves.Service.Length..],
                body
            ),
            _ when method.StartsWith(SimulatedUpgrades.Service, StringComparison.Ordinal) => HandleUpgrades(
                process,
                method[SimulatedUpgrades.Service.Length..],
                body
            ),
            _ => throw new SimulatedRejection(12, $"{method} is not simulated"),
        };

    UpgradeStatus HandleUpgrades(StoreProcess process, string method, byte[] body)
    {
        RequireLeader(process);
        return method is "Status"
            ? SimulatedUpgrades.Describe(process.Group)
            : writes.Write(method, () =>
                store.Upgrades.FinalizeUpgrade(process.Group, FinalizeRequest.Parser.ParseFrom(body))
            );
    }

    IMessage HandleMoves(StoreProcess process, string method, byte[] body)
    {
        RequireLeader(process);
        if (process.Group.Shadow is { HasReplacedEtcd: false } shadow)
            return method is "Status"
                ? shadow.Describe(process)
                : writes.Write($"Shadow{method}", () => shadow.Change(process, method));
        var moves = process.Group.Users.Moves;
        return method is "Status"
            ? moves.Reply(store, method, body)
            : writes.Write($"Move{method}", () => moves.Reply(store, method, body));
    }

    IMessage HandleAuth(StoreProcess process, string method, byte[] body)
    {
        RequireLeader(process);
        return SimulatedAuth.IsWrite(method)
            ? writes.Write(method[SimulatedAuth.Service.Length..], () => SimulatedAuth.Reply(process, method, body))
            : SimulatedAuth.Reply(process, method, body);
    }

    IMessage HandleTenants(StoreProcess process, string method, byte[] body)
    {
        RequireLeader(process);
        var tenants = process.Group.Users.Tenants;
        return method is "Get" or "List"
            ? tenants.Reply(method, body)
            : writes.Write($"Tenant{method}", () => tenants.Reply(method, body));
    }

    static StatusResponse Status(StoreProcess process)
    {
        var group = process.Group;
        return new StatusResponse
        {
            Header = Header(process),
            Version = "3.6.0",
            Leader = LeaderOf(process)?.Id ?? 0,
            IsLearner = group.Find(process.MemberId)?.Learner ?? false,
            RaftIndex = group.Leader?.Id == process.MemberId ? group.Committed : process.Disk.Applied,
            RaftAppliedIndex = process.Disk.Applied,
            RaftTerm = group.Term,
            LastWriteMs = LeaderOf(process) is null ? process.Disk.Written.ToUnixTimeMilliseconds() : 0,
        };
    }

    static MemberListResponse List(StoreProcess process, MemberListRequest request)
    {
        if (request.Linearizable)
            RequireLeader(process);
        var members = process.ForgeMemberList?.Invoke(process.Group.Members) ?? process.Group.Members;
        return new MemberListResponse { Header = Header(process), Members = { members.Select(ToProto) } };
    }

    MemberAddResponse Add(StoreProcess process, MemberAddRequest request)
    {
        RequireLeader(process);
        var group = process.Group;
        if (group.Members.Any(member => request.PeerURLs.Contains(member.PeerUrl)))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: Peer URLs already exists");
        if (request.IsLearner && group.Members.Any(member => member.Learner))
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: too many learner members in cluster");
        var added = new GroupMember
        {
            Id = store.NewMemberId(group, request.PeerURLs[0], group.Token),
            PeerUrl = request.PeerURLs[0],
            Learner = request.IsLearner,
        };
        group.Members.Add(added);
        return new MemberAddResponse { Header = Header(process), Member = ToProto(added) };
    }

    static MemberPromoteResponse Promote(StoreProcess process, ulong id)
    {
        RequireLeader(process);
        var group = process.Group;
        var member = group.Find(id) ?? throw new SimulatedRejection(NotFound, "etcdserver: member not found");
        if (!member.Learner)
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: can only promote a learner member");
        if (member.Process is null || member.Process.Disk.Applied * 10 < group.Committed * 9)
            throw new SimulatedRejection(
                FailedPrecondition,
                "etcdserver: can only promote a learner member which is in sync with leader"
            );
        member.Learner = false;
        return new MemberPromoteResponse { Header = Header(process) };
    }

    static MemberRemoveResponse Remove(StoreProcess process, ulong id)
    {
        RequireLeader(process);
        var group = process.Group;
        var member = group.Find(id) ?? throw new SimulatedRejection(NotFound, "etcdserver: member not found");
        var left = group.Voters.Where(voter => voter != member).ToList();
        if (!member.Learner && left.Count(voter => voter.Process is not null) < left.Count / 2 + 1)
            throw new SimulatedRejection(
                Unknown,
                "etcdserver: re-configuration failed due to not enough started members"
            );
        group.Members.Remove(member);
        return new MemberRemoveResponse { Header = Header(process) };
    }

    static MoveLeaderResponse MoveLeader(StoreProcess process, ulong target)
    {
        if (process.Group.Leader?.Id != process.MemberId)
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: not leader");
        if (process.Group.Find(target) is not { Learner: false, Process: not null } transferee)
            throw new SimulatedRejection(FailedPrecondition, "etcdserver: bad leader transferee");
        process.Group.Leader = transferee;
        process.Group.Term++;
        return new MoveLeaderResponse { Header = Header(process) };
    }

    /// <summary>
    /// Returns the leader as seen by a process. A process that was removed from its cluster has no leader.
    /// </summary>
    static GroupMember? LeaderOf(StoreProcess process) =>
        process.Group.Find(process.MemberId) is null ? null : process.Group.Leader;

    static void RequireLeader(StoreProcess process)
    {
        if (LeaderOf(process) is null)
            throw new SimulatedRejection(Unavailable, "etcdserver: no leader");
    }

    static Member ToProto(GroupMember member) =>
        new()
        {
            ID = member.Id,
            Name = member.Name,
            PeerURLs = { member.PeerUrl },
            IsLearner = member.Learner,
        };

    static ResponseHeader Header(StoreProcess process) =>
        new()
        {
            ClusterId = process.Group.Id,
            MemberId = process.MemberId,
            Revision = process.Group.Revision,
        };

    static HttpResponseMessage Respond(IMessage? message, int status, string text)
    {
        var payload = message?.ToByteArray() ?? [];
        var frame = new byte[message is null ? 0 : payload.Length + 5];
        if (message is not null)
        {
            BinaryPrimitives.WriteInt32BigEndian(frame.AsSpan(1), payload.Length);
            payload.CopyTo(frame, 5);
        }

        var response = new HttpResponseMessage(HttpStatusCode.OK)
        {
            Version = HttpVersion.Version20,
            Content = new ByteArrayContent(frame),
        };
        response.Content.Headers.ContentType = new MediaTypeHeaderValue("application/grpc");
        response.TrailingHeaders.Add("grpc-status", $"{status}");
        if (text.Length > 0)
            response.TrailingHeaders.Add("grpc-message", text);
        return response;
    }
}
