// A stock Vendure on loopback, without telemetry, scheduled tasks and plugins.
process.env.VENDURE_DISABLE_TELEMETRY = 'true';
const {AddressBasedTaxZoneStrategy, bootstrap, DefaultLogger, LogLevel, dummyPaymentHandler} = require('@vendure/core');

// With SHOP_FIRST_NUMBER, orders are counted from there, so that two shops can have equal numbers.
let number = Number(process.env.SHOP_FIRST_NUMBER);

bootstrap({
  apiOptions: {hostname: '127.0.0.1', port: Number(process.env.SHOP_PORT), cors: false},
  authOptions: {
    tokenMethod: ['bearer', 'api-key'],
    requireVerification: false,
    superadminCredentials: {identifier: 'admin', password: process.env.SHOP_PASSWORD},
  },
  dbConnectionOptions: {
    type: 'better-sqlite3',
    database: process.env.SHOP_DATABASE,
    synchronize: process.env.SHOP_CREATE === 'true',
    prepareDatabase: database => database.pragma('synchronous = OFF'),
  },
  customFields: {Order: [{name: 'costCentre', type: 'string'}, {name: 'vatId', type: 'string'}]},
  orderOptions: number ? {orderCodeStrategy: {generate: () => String(number++)}} : {},
  paymentOptions: {paymentMethodHandlers: [dummyPaymentHandler]},
  schedulerOptions: {tasks: []},
  taxOptions: {taxZoneStrategy: new AddressBasedTaxZoneStrategy()},
  logger: new DefaultLogger({level: LogLevel.Warn}),
}).catch(error => {
  console.error(error);
  process.exit(1);
});
