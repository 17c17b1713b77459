using Operator.Controller.Startup;

return await OperatorCommand.RunAsync(args);
