using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests the store-cluster chart as the etcd dependency of an application's chart.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesOperator)]
public sealed class KubernetesDependencyTests
{
    const string Release = "gateway";
    const string Cluster = $"{Release}-etcd";

    const string Values = """
        etcd:
          enabled: true
          service: {port: 2379}
          parentValues: [service.port]
          spec:
            replicas: 1
            storage: {size: 1Gi}
            auth:
              rootSecretRef: {name: "{{ .Release.Name }}-etcd", key: etcd-root-password}
        """;

    /// <summary>The client computes the address and the password's Secret as charts for Bitnami's etcd do.</summary>
    const string Application = $$$"""
        apiVersion: v1
        kind: Secret
        metadata: {name: {{ .Release.Name }}-etcd}
        stringData: {etcd-root-password: correct-horse}
        ---
        apiVersion: v1
        kind: Pod
        metadata:
          name: {{ .Release.Name }}-client
          annotations: {helm.sh/hook: test, helm.sh/hook-delete-policy: "before-hook-creation,hook-succeeded"}
        spec:
          restartPolicy: Never
          containers:
            - name: client
              image: {{ .Values.etcd.tests.image }}
              workingDir: /tls
              securityContext: {{{StrictNamespace.SecurityContext}}}
              command: [etcdctl, endpoint, health, --user=root, --cacert=ca.crt, --cert=tls.crt, --key=tls.key]
              args:
                - --command-timeout=30s
                - --endpoints=https://{{ .Release.Name }}-etcd.{{ .Release.Namespace }}.svc.cluster.local:
                  {{- .Values.etcd.service.port }}
              env:
                - name: ETCDCTL_PASSWORD
                  valueFrom:
                    secretKeyRef: {name: {{ .Release.Name }}-etcd, key: etcd-root-password}
              volumeMounts: [{name: tls, mountPath: /tls}]
          volumes:
            - name: tls
              secret: {secretName: {{ include "store-cluster.clientSecretName" .Subcharts.etcd }} }
        """;

    [Fact]
    public async Task An_application_reaches_the_store_at_the_address_that_it_computes_and_the_data_survives_uninstall()
    {
        using var chart = new ParentChart(Repository.Root, Values, Application);
        var release = new HelmRelease(Release, chart.Location);
        try
        {
            await release.UpgradeAndWaitAsync("{}");
            Assert.True(StoreClusterFixture.IsReadyWith(await StoreClusterFixture.StatusAsync(Cluster), 1));
            await release.TestAsync();
            await EtcdctlAsync("put", "route", "kept");

            await release.UninstallAsync();
            Assert.Empty(await Kubectl.RunAsync("get", "storecluster", Cluster, "--ignore-not-found"));
            await release.UpgradeAndWaitAsync("{}");
            Assert.Equal("kept", (await EtcdctlAsync("get", "route", "--print-value-only")).Trim());
        }
        finally
        {
            await release.UninstallAsync();
            await Kubectl.RunAsync("delete", "pvc,secret", "-l", $"storecluster.io/cluster={Cluster}", "--wait=false");
        }
    }

    async Task<string> EtcdctlAsync(params string[] arguments) =>
        (await (await KubernetesDemo.ClientEndpointAsync(Cluster)).EtcdctlAsync(arguments)).Succeeded().Output;
}
