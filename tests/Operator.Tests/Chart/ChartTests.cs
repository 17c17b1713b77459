using System.Collections.Concurrent;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the chart as Helm renders it. The output is parsed strictly, so an unknown field or a wrong type fails the
/// test. The tests are skipped if helm is not installed.
/// </summary>
[Tier2]
public sealed class ChartTests
{
    [Fact]
    public async Task Every_object_parses_and_the_operator_pod_has_a_restricted_security_context()
    {
        var deployment = (await RenderAsync()).OfType<V1Deployment>().Single();
        var pod = deployment.Spec.Template.Spec;
        var container = pod.Containers.Single();
        Assert.True(pod.SecurityContext.RunAsNonRoot);
        Assert.Equal("RuntimeDefault", pod.SecurityContext.SeccompProfile.Type);
        Assert.True(container.SecurityContext.ReadOnlyRootFilesystem);
        Assert.False(container.SecurityContext.AllowPrivilegeEscalation);
        Assert.Equal(["ALL"], container.SecurityContext.Capabilities.Drop);
        Assert.False(pod.EnableServiceLinks);
        // The pod must have no volumes, because kubectl drain does not evict a pod that has an emptyDir volume.
        Assert.Null(pod.Volumes);
        Assert.Contains("--default-image=localhost/store:dev", container.Args);
    }

    [Theory]
    [InlineData("rbac.create=true", "store-operator")]
    [InlineData("rbac.writeNamespaces={a}", "store-operator-write")]
    public async Task By_default_Secret_access_is_granted_in_every_namespace_where_the_operator_may_write(
        string values,
        string role
    )
    {
        var objects = await RenderAsync("--set", values);
        var bound = objects
            .OfType<V1ClusterRoleBinding>()
            .Select(binding => binding.RoleRef.Name)
            .Concat(objects.OfType<V1RoleBinding>().Select(binding => binding.RoleRef.Name));
        var granting = objects
            .OfType<V1ClusterRole>()
            .Where(one => one.Rules.Any(rule => rule.Resources.Contains("secrets")))
            .Select(one => one.Metadata.Name);
        Assert.EndsWith(role, Assert.Single(bound.Intersect(granting)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_restricted_installation_accesses_Secrets_and_ConfigMaps_only_in_listed_namespaces()
    {
        var objects = await RenderAsync("--set", "rbac.secretNamespaces={a,b}");
        var clusterRoles = objects.OfType<V1ClusterRole>().ToList();
        Assert.DoesNotContain(clusterRoles.SelectMany(role => role.Rules), rule => rule.Resources.Contains("*"));
        var secrets = Assert.Single(clusterRoles, role =>
            role.Rules.Any(rule => rule.Resources.Any(resource => resource is "secrets" or "configmaps"))
        );
        Assert.Equal(["get"], secrets.Rules.Single(rule => rule.Resources.Contains("configmaps")).Verbs);
        Assert.DoesNotContain(["watch", "update", "*"], secrets.Rules.SelectMany(rule => rule.Verbs).Contains);
        Assert.DoesNotContain(
            secrets.Metadata.Name,
            objects.OfType<V1ClusterRoleBinding>().Select(binding => binding.RoleRef.Name)
        );
        Assert.Equal(
            ["a", "b"],
            objects
                .OfType<V1RoleBinding>()
                .Where(binding => binding.RoleRef.Name == secrets.Metadata.Name)
                .Select(binding => binding.Metadata.NamespaceProperty)
        );
    }

    [Theory]
    [InlineData("rbac.certManager=true", true)]
    [InlineData("rbac.certManager=true,watchNamespaces={a}", true)]
    [InlineData("watchNamespaces={a}", false)]
    public async Task Access_to_cert_manager_Certificates_is_granted_only_when_it_is_enabled(
        string values,
        bool granted
    )
    {
        var objects = await RenderAsync("--set", values);
        var rules = objects
            .OfType<V1ClusterRole>()
            .SelectMany(role => role.Rules)
            .Concat(objects.OfType<V1Role>().SelectMany(role => role.Rules));
        Assert.Equal(granted ? 1 : 0, rules.Count(rule => rule.ApiGroups.Contains("cert-manager.io")));
    }

    [Fact]
    public async Task Listed_namespaces_get_Roles_and_no_ClusterRole()
    {
        var objects = await RenderAsync("--set", "watchNamespaces={a,b}");
        Assert.Empty(objects.OfType<V1ClusterRole>());
        Assert.Equal(
            ["a", "b", "system"],
            objects.OfType<V1Role>().Select(role => role.Metadata.NamespaceProperty).Order()
        );
    }

    [Fact]
    public async Task The_CRD_is_retained_and_has_its_CEL_rules_on_the_oldest_supported_Kubernetes_version()
    {
        var definition = (await RenderAsync("--kube-version", "1.29.0"))
            .OfType<V1CustomResourceDefinition>()
            .Single(definition => definition.Spec.Names.Kind == "StoreCluster");
        Assert.Equal("keep", definition.Metadata.Annotations["helm.sh/resource-policy"]);
        Assert.NotEmpty(definition.Spec.Versions[0].Schema.OpenAPIV3Schema.XKubernetesValidations);
        var written = Yaml.Read<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>());
        Assert.Equal(
            written.Metadata.Annotations[CrdBuilder.SchemaHashAnnotation],
            definition.Metadata.Annotations[CrdBuilder.SchemaHashAnnotation]
        );
    }

    /// <summary>
    /// A Helm upgrade deletes objects that the chart no longer renders, unless they have the keep annotation. CRDs that
    /// are installed with kubectl therefore need the annotation too.
    /// </summary>
    [Fact]
    public async Task CRDs_have_the_keep_annotation_unless_crds_keep_is_false()
    {
        const string policy = "helm.sh/resource-policy";
        var written = Yaml.Read<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>());
        Assert.Equal("keep", written.Metadata.Annotations[policy]);
        var definitions = (await RenderAsync("--set", "crds.keep=false")).OfType<V1CustomResourceDefinition>().ToList();
        Assert.Equal(CrdFiles.All.Count, definitions.Count);
        Assert.All(definitions, definition => Assert.False(definition.Metadata.Annotations.ContainsKey(policy)));
    }

    [Fact]
    public async Task Two_replicas_prefer_different_nodes_unless_a_custom_affinity_is_set()
    {
        var deployment = (await RenderAsync()).OfType<V1Deployment>().Single();
        Assert.Equal(2, deployment.Spec.Replicas);
        Assert.Single(
            deployment.Spec.Template.Spec.Affinity.PodAntiAffinity.PreferredDuringSchedulingIgnoredDuringExecution
        );
        var custom = (await RenderAsync("--set-json", """affinity={"nodeAffinity":{}}"""))
            .OfType<V1Deployment>()
            .Single()
            .Spec.Template.Spec.Affinity;
        Assert.Null(custom.PodAntiAffinity);
        Assert.NotNull(custom.NodeAffinity);
    }

    [Fact]
    public async Task Disabling_leader_election_results_in_one_replica_and_an_alert_that_needs_no_leader()
    {
        const string noLeaderElection = "leaderElection.enabled=false";
        var deployment = (await RenderAsync("--set", noLeaderElection)).OfType<V1Deployment>().Single();
        Assert.Equal(1, deployment.Spec.Replicas);
        Assert.Equal("Recreate", deployment.Spec.Strategy.Type);
        var rule = await RenderTextAsync(
            "--set",
            $"{noLeaderElection},metrics.prometheusRule.enabled=true",
            "--show-only",
            "templates/prometheusrule.yaml"
        );
        Assert.Contains("absent(storeoperator_build_info)", rule, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_name_is_truncated_so_that_the_Service_name_is_valid()
    {
        var objects = await RenderAsync("--set", $"fullnameOverride={new string('a', 63)}");
        Assert.Equal(63, objects.OfType<V1Service>().Single().Metadata.Name.Length);
    }

    [Fact]
    public async Task Members_are_scraped_under_a_job_name_that_the_etcd_alerts_select()
    {
        var monitor = await RenderTextAsync(
            "--set",
            "metrics.podMonitor.enabled=true",
            "--show-only",
            "templates/podmonitor.yaml"
        );
        Assert.Contains("replacement: etcd/$1", monitor, StringComparison.Ordinal);
        Assert.Contains("replacement: backup/$1", monitor, StringComparison.Ordinal);
        Assert.Contains("any: true", monitor, StringComparison.Ordinal);
        var namespaced = await RenderTextAsync(
            "--set",
            "metrics.podMonitor.enabled=true,watchNamespaces={a,b}",
            "--show-only",
            "templates/podmonitor.yaml"
        );
        Assert.DoesNotContain("any: true", namespaced, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_ServiceMonitor_preserves_the_namespace_labels_of_the_operator_metrics()
    {
        var monitor = await RenderTextAsync(
            "--set",
            "metrics.serviceMonitor.enabled=true",
            "--show-only",
            "templates/servicemonitor.yaml"
        );
        Assert.Contains("honorLabels: true", monitor, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Alert_rules_are_rendered_with_their_Prometheus_templates_unchanged()
    {
        var rule = await RenderTextAsync(
            "--set",
            "metrics.prometheusRule.enabled=true",
            "--show-only",
            "templates/prometheusrule.yaml"
        );
        Assert.Contains("{{ $labels.namespace }}/{{ $labels.cluster }}", rule, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("", "")]
    [InlineData("https://git.example.com/blob/main", "https://git.example.com/blob/main/")]
    [InlineData("https://git.example.com/blob/main/", "https://git.example.com/blob/main/")]
    public async Task The_runbook_base_URL_is_prepended_to_every_runbook_path(string baseUrl, string prefix)
    {
        var rule = await RenderTextAsync(
            "--set",
            $"metrics.prometheusRule.enabled=true,metrics.prometheusRule.runbookBaseUrl={baseUrl}",
            "--show-only",
            "templates/prometheusrule.yaml"
        );
        var alerts = rule.Split("- alert: ")[1..];
        Assert.NotEmpty(alerts);
        Assert.All(alerts, alert =>
            Assert.Contains($" runbook_url: {prefix}operator/docs/runbooks.md#", alert, StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task Dashboards_are_rendered_unchanged()
    {
        var maps = (await RenderAsync("--set", "metrics.dashboards.enabled=true")).OfType<V1ConfigMap>().ToList();
        Assert.Equal(4, maps.Count);
        foreach (var (name, text) in maps.SelectMany(map => map.Data))
            Assert.Equal(
                (
                    await File.ReadAllTextAsync(
                        Repository.At("charts", "store-operator", "monitoring", "dashboards", name),
                        TestContext.Current.CancellationToken
                    )
                ).TrimEnd(),
                text.TrimEnd()
            );
    }

    [Fact]
    public async Task Write_access_can_be_limited_to_specific_namespaces()
    {
        var objects = await RenderAsync("--set", "rbac.writeNamespaces={a,b}");
        var everywhere = objects.OfType<V1ClusterRoleBinding>().Select(binding => binding.RoleRef.Name).ToHashSet();
        Assert.All(objects.OfType<V1ClusterRole>().Where(role => everywhere.Contains(role.Metadata.Name)), role =>
            Assert.All(role.Rules, rule => Assert.Empty(rule.Verbs.Except(["get", "list", "watch"])))
        );
        Assert.Equal(
            ["a", "b"],
            objects
                .OfType<V1RoleBinding>()
                .Where(binding => binding.RoleRef.Name == "store-operator-write")
                .Select(binding => binding.Metadata.NamespaceProperty)
        );
    }

    [Fact]
    public async Task Limits_are_rendered_as_flags_that_the_operator_accepts()
    {
        var deployment = (
            await RenderAsync(
                "--set",
                "limits.peerIssuers={ClusterIssuer/peers},limits.dnsSuffixes={example.com},"
                    + "metrics.auth=true,networkPolicies.monitoringNamespaces={monitoring}"
            )
        )
            .OfType<V1Deployment>()
            .Single();
        var (options, error) = OperatorFlags.Parse([.. deployment.Spec.Template.Spec.Containers.Single().Args], _ =>
            null
        );
        Assert.Null(error);
        Assert.Equal(["ClusterIssuer/peers"], options!.Platform.PeerIssuers);
        Assert.Equal(["example.com"], options.Platform.DnsSuffixes);
        Assert.Equal(["monitoring"], options.MonitoringNamespaces);
        Assert.True(options.MetricsAuth);
    }

    [Fact]
    public async Task Admission_policies_are_installed_only_when_enabled()
    {
        Assert.Empty((await RenderAsync()).OfType<V1ValidatingAdmissionPolicy>());
        var objects = await RenderAsync(
            "--set",
            "admissionPolicies.tenants.enabled=true,admissionPolicies.operator.enabled=true"
        );
        Assert.Equal(
            objects.OfType<V1ValidatingAdmissionPolicy>().Select(policy => policy.Metadata.Name),
            objects.OfType<V1ValidatingAdmissionPolicyBinding>().Select(binding => binding.Spec.PolicyName)
        );
        Assert.Equal(3, objects.OfType<V1ValidatingAdmissionPolicy>().Count());
    }

    [Fact]
    public async Task On_Kubernetes_1_29_admission_policies_need_the_beta_API()
    {
        string[] flags = ["--kube-version", "1.29.4", "--set", "admissionPolicies.operator.enabled=true"];
        var (_, _, error) = await HelmAsync(["template", Repository.At("charts", "store-operator"), .. flags]);
        Assert.Contains("--feature-gates=ValidatingAdmissionPolicy=true", error, StringComparison.Ordinal);
        const string Beta = "admissionregistration.k8s.io/v1beta1";
        var text = await RenderTextAsync([.. flags, "--api-versions", $"{Beta}/ValidatingAdmissionPolicy"]);
        Assert.Contains($"apiVersion: {Beta}", text, StringComparison.Ordinal);
    }

    /// <summary>Flux and Kustomize reject duplicate keys, whereas Kubernetes uses the last one.</summary>
    [Theory]
    [MemberData(nameof(ChartValues.NonDefaultValues), MemberType = typeof(ChartValues))]
    [Soak(Shard.OperatorApi)]
    public async Task The_output_is_strict_YAML_when_any_single_value_is_changed(string name, string value)
    {
        var text = await RenderTextAsync([.. ChartValues.Flags((name, value))]);
        new YamlDotNet.RepresentationModel.YamlStream().Load(new StringReader(text));
    }

    /// <summary>
    /// Helm treats an empty section in a values file as null, which removes the chart's default values for that
    /// section.
    /// </summary>
    [Theory]
    [InlineData(
        "",
        "crds=null,leaderElection=null,serviceAccount=null,rbac=null,limits=null,networkPolicies=null,"
            + "admissionPolicies=null,podAnnotations=null,podLabels=null,metrics=null"
    )]
    [InlineData(
        "metrics.podMonitor.enabled=true,metrics.serviceMonitor.enabled=true,metrics.prometheusRule.enabled=true",
        "metrics.podMonitor.labels=null,metrics.serviceMonitor.labels=null,metrics.prometheusRule.labels=null"
    )]
    public async Task An_empty_section_in_a_values_file_does_not_change_the_output(string values, string empty) =>
        Assert.Equal(await RenderTextAsync("--set", values), await RenderTextAsync("--set", values, "--set", empty));

    [Fact]
    public async Task The_output_is_strict_YAML_when_all_values_are_changed()
    {
        var text = await RenderTextAsync([.. ChartValues.Flags([.. ChartValues.All])]);
        var yaml = new YamlDotNet.RepresentationModel.YamlStream();
        yaml.Load(new StringReader(text));
        Assert.InRange(yaml.Documents.Count, 10, 100);
        Assert.ThrowsAny<YamlDotNet.Core.YamlException>(() => yaml.Load(new StringReader("a: 1\na: 2\n")));
    }

    [Fact]
    public async Task OpenShift_assigns_the_user_IDs_of_all_pods()
    {
        var pod = (await RenderAsync("--api-versions", "security.openshift.io/v1"))
            .OfType<V1Deployment>()
            .Single()
            .Spec.Template.Spec;
        Assert.Equal((true, null), (pod.SecurityContext.RunAsNonRoot, pod.SecurityContext.RunAsUser));
        var (options, _) = OperatorFlags.Parse([.. pod.Containers.Single().Args], _ => null);
        Assert.True(options!.Platform.PlatformUsers);
    }

    [Fact]
    public async Task Unknown_values_are_rejected()
    {
        var (code, _, error) = await HelmAsync(
            "template",
            "x",
            Repository.At("charts", "store-operator"),
            "--set",
            "replicas=2"
        );
        Assert.NotEqual(0, code);
        Assert.Contains("replicas", error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_chart_passes_helm_lint_in_strict_mode()
    {
        var (code, output, error) = await HelmAsync("lint", "--strict", Repository.At("charts", "store-operator"));
        Assert.True(code == 0, output + error);
    }

    /// <summary>
    /// Caches parsed documents. Most documents do not depend on the values, and parsing the CRDs takes a second.
    /// </summary>
    static readonly ConcurrentDictionary<string, IReadOnlyList<object>> ParsedDocuments = new(StringComparer.Ordinal);

    static async Task<IReadOnlyList<object>> RenderAsync(params string[] more) =>
        [
            .. (await RenderTextAsync(more))
                .Split("\n---\n")
                .SelectMany(document =>
                    ParsedDocuments.GetOrAdd(document, text => KubernetesYaml.LoadAllFromString(text, strict: true))
                ),
        ];

    static async Task<string> RenderTextAsync(params string[] more)
    {
        var (code, output, error) = await HelmAsync([
            "template",
            "store-operator",
            Repository.At("charts", "store-operator"),
            "--namespace",
            "system",
            .. more,
        ]);
        Assert.True(code == 0, error);
        return output;
    }

    static async Task<(int Code, string Output, string Error)> HelmAsync(params string[] arguments)
    {
        var result = await Helm.TryAsync(arguments);
        return (result.ExitCode, result.Output, result.Error);
    }
}
