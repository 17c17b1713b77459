using System.Text;
using System.Text.Json.Nodes;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Simulates a cluster whose CAs change. The simulation itself fails a test if two members, or a member and an
/// application that mounts the client Secret, cannot complete a handshake.
/// </summary>
sealed class TrustWorld : IDisposable
{
    public const string Orders = Scenario.Cluster,
        Corporate = "corporate";

    public static readonly IssuerSpec CertManager = new()
    {
        CertManager = new() { IssuerRef = new() { Name = Corporate } },
    };

    public static readonly IssuerSpec Provided = new() { Provided = new() { Member = new() { Name = Corporate } } };

    public Simulation Simulation { get; } = new(tick: TimeSpan.FromSeconds(1));

    public TlsStatus Status => Simulation.Cluster(Orders).Status!.Tls!;

    public V1Condition Condition => Simulation.Condition(Orders, ConditionTypes.CertificatesReady)!;

    public static TlsSpec IssuedBy(IssuerSpec issuer) =>
        new()
        {
            Client = new() { Issuer = issuer },
            Peer = new() { Issuer = issuer },
        };

    public static string KeyIdOf(ExternalCA ca) => TrustedCA.In(Encoding.UTF8.GetBytes(ca.Pem))[0].KeyId;

    public ExternalCA NewCA() => ExternalCA.Root(Simulation.Now.UtcDateTime);

    /// <summary>Returns a client with a certificate from the CA, which trusts only the given CAs.</summary>
    public SimulatedClient ClientOf(ExternalCA ca, string trusted)
    {
        var now = Simulation.Now.UtcDateTime;
        return new(trusted, ca.Sign([], now.AddHours(-1), now.AddDays(90)).Pem);
    }

    /// <summary>Writes the provided Secret, with a certificate from the CA and only that CA in ca.crt.</summary>
    public void Provide(ExternalCA ca) =>
        Simulation.Secret(Corporate, ca.Secret(Corporate, Simulation.Now.UtcDateTime, "*.orders-peers.shop.svc").Data);

    public void ConfigMap(string name, string key, string text)
    {
        Simulation.Delete("configmaps", name);
        Simulation.Table.Create(
            "configmaps",
            new JsonObject
            {
                ["metadata"] = new JsonObject { ["name"] = name, ["namespace"] = Simulation.Namespace },
                ["data"] = new JsonObject { [key] = text },
            }
        );
    }

    public void Apply(TlsSpec tls, int replicas = 3) =>
        Simulation.Apply(Orders, Scenario.Spec(replicas) with { Tls = tls });

    public void Start(TlsSpec tls, int replicas = 3)
    {
        Apply(tls, replicas);
        RunUntilValid();
    }

    public void Confirm() =>
        Simulation.Annotate(Orders, Annotations.ConfirmCARotation, Status.ClientRotation!.Replaces);

    public void RunUntil(Func<bool> reached) =>
        Simulation.RunUntil(reached, TimeSpan.FromMinutes(6), () => Simulation.Describe(Orders));

    public void RunUntilValid() =>
        RunUntil(() => Simulation.IsSettled(Orders) && Condition.Reason == nameof(TlsReasons.CertificatesIssued));

    /// <summary>Runs while the cluster must stay ready and the client must reach every member.</summary>
    public void ServeUntil(SimulatedClient client, Func<bool> reached) =>
        RunUntil(() =>
        {
            Assert.Null(Simulation.Tls.RejectionOf(client));
            Assert.Equal(Simulation.Cluster(Orders).Spec.Replicas, Simulation.Cluster(Orders).Status!.ReadyReplicas);
            return reached();
        });

    public bool IsWaitingForClients() =>
        Status is { PeerRotation: null, ClientRotation.Phase: RotationStatus.WaitingForClients }
        && Condition.Reason == nameof(TlsReasons.CARotationPending);

    public bool TrustsOnly(ExternalCA ca) =>
        Status is { PeerRotation: null, ClientRotation: null }
        && Status.TrustedCAs!.All(one => one.KeyId == KeyIdOf(ca));

    /// <summary>Returns the pods to which the client Service routes.</summary>
    public IReadOnlyList<string> Endpoints()
    {
        var service = KubernetesJson
            .Deserialize<V1Service>(Simulation.Table.Get("services", Simulation.Key(Orders))!.ToJsonString())
            .Spec;
        return
        [
            .. from item in Simulation.Table.List("pods")
            let pod = KubernetesJson.Deserialize<V1Pod>(item.ToJsonString())
            where service.Selector.All(label => pod.GetLabel(label.Key) == label.Value)
            where service.PublishNotReadyAddresses == true || Conditions.IsReady(pod)
            select pod.Name(),
        ];
    }

    public void Dispose() => Simulation.Dispose();
}
