using Operator.Controller.Startup;
using Store.Tls;

HttpClient.DefaultProxy = ProxyRules.Read(Environment.GetEnvironmentVariable);
return await OperatorCommand.RunAsync(args);
