using System.Security.Cryptography;
using static Kubernetes.Tests.WalkDeployment;

namespace Kubernetes.Tests;

/// <summary>The manifests of a walk, including the administrator's copy of the Secrets.</summary>
sealed class WalkManifests(string @namespace, ObjectServer bucket)
{
    public const string RootSecret = "root",
        AnnexRootSecret = "annex-root",
        BackupSecret = "backup";

    readonly Dictionary<string, string> secrets = new(StringComparer.Ordinal)
    {
        [RootSecret] = $"password: '{NewKey()}'",
        [AnnexRootSecret] = $"password: '{NewKey()}'",
        [BackupSecret] = $"access-key-id: test, secret-access-key: testsecret, key: '{NewKey()}'",
        ["sites"] = $"replication.key: '{NewKey()}'",
    };

    public string All()
    {
        string[] objects =
        [
            .. secrets.Keys.Select(Secret),
            Site(East, replicas: 3, other: West),
            Site(West, replicas: 1, other: East),
            Cluster(Annex, replicas: 1, AnnexRootSecret),
            .. Tenants.Select(tenant => Tenant(tenant, East)),
        ];
        return string.Join("\n---\n", objects);
    }

    public void ReplacePassword(string secret) => secrets[secret] = $"password: '{NewKey()}'";

    public string Secret(string name) =>
        $$"""
            apiVersion: v1
            kind: Secret
            metadata: {name: {{name}}, namespace: {{@namespace}} }
            stringData: { {{secrets[name]}} }
            """;

    public string Tenant(string name, string cluster) =>
        $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreTenant
            metadata: {name: {{name}}, namespace: {{@namespace}} }
            spec: {clusterRef: {name: {{cluster}} }, quota: 100Mi, secret: {name: {{name}} } }
            """;

    public string Backup(string name, string cluster) =>
        $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreBackup
            metadata: {name: {{name}}, namespace: {{@namespace}} }
            spec: {clusterRef: {name: {{cluster}} } }
            """;

    string Cluster(string name, int replicas, string rootSecret) =>
        $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{name}}, namespace: {{@namespace}} }
            spec:
              replicas: {{replicas}}
              storage: {size: 1Gi}
              update: {minReadySeconds: 1}
              healing: {nodeLostAfterSeconds: 20}
              auth: {rootSecretRef: {name: {{rootSecret}} } }
              tenants: {}
            """;

    string Site(string name, int replicas, string other) =>
        $$"""
            {{Cluster(name, replicas, RootSecret)}}
              backup:
                target: {{bucket.Target(BackupSecret, prefix: $"{@namespace}-{name}")}}
                encryptionKeySecretRef: {name: {{BackupSecret}} }
              replication:
                site: {{name}}
                sites:
                  - {name: {{East}}, endpoints: ['https://{{East}}.{{@namespace}}.svc:2379']}
                  - {name: {{West}}, endpoints: ['https://{{West}}.{{@namespace}}.svc:2379']}
                credentialsSecretRef: {name: sites}
                tlsSecretRef: {name: {{other}}-client-tls}
            """;

    static string NewKey() => RandomNumberGenerator.GetHexString(64, lowercase: true);
}
