// The requests are written by hand, after Personio's OpenAPI description (github.com/personio/api-docs). The answers have the form of its examples.
import { plainClient, Vendor } from './recorder.mjs';

const vendor = new Vendor('hr_personio', 'documentation', { 'env:PERSONIO_CLIENT_ID': 'client', 'env:PERSONIO_CLIENT_SECRET': 'secret' });
await vendor.signsIn(() => plainClient('https://api.personio.de/v1')('POST', '/auth', { client_id: 'client', client_secret: 'secret' }));
const send = plainClient('https://api.personio.de/v1/company', { authorization: 'Bearer token' });

const toEmployee = (/** @type {object} */ values) =>
  ({ type: 'Employee', attributes: Object.fromEntries(Object.entries(values).map(([name, value]) => [name, { value }])) });
const changed_at = '2027-01-02T10:00:00+01:00';
const ann = {
  id: 7, first_name: 'Ann', last_name: 'Lee', email: 'ann@acme.example', last_modified_at: changed_at, hire_date: '2027-02-01T00:00:00+01:00', termination_date: null,
  department: { type: 'Department', attributes: { id: 1, name: 'Sales' } }, supervisor: toEmployee({ id: 2 }), fix_salary: 5000.5, fix_salary_interval: 'monthly',
  dynamic_1: '12345678901', dynamic_3: null, dynamic_4: '',
};
const worker = {
  id: '7', changed_at, name: 'Ann Lee', email: ann.email, department: 'Sales', manager: '2', salary: 60006, currency: 'EUR',
  start_date: '2027-02-01', last_day: '', offboarded_on: '', returned_on: '',
};

for (const dynamic_1 of [ann.dynamic_1, null]) {
  await vendor.call('get_worker', {
    input: { worker: '7' }, send: () => send('GET', '/employees/7'), answer: { body: { success: true, data: toEmployee({ id: 7, dynamic_1 }) } },
    result: () => ({ id: '7', tax_id: dynamic_1 ?? '' }),
  });
}
for (const [type, attribute] of [['Onboarding', 'dynamic_2'], ['Offboarding', 'dynamic_3']]) {
  await vendor.call('report', {
    input: { worker: '7', type, date: '2027-02-01' }, send: () => send('PATCH', '/employees/7', { employee: { custom_attributes: { [attribute]: '2027-02-01' } } }),
    answer: { body: { success: true, data: { id: 7, message: 'success' } } }, result: () => ({}),
  });
}
const leaver = {
  ...ann, department: null, supervisor: null, fix_salary: 0, fix_salary_interval: '', termination_date: '2027-06-30T00:00:00+02:00', dynamic_3: '2027-06-30', dynamic_4: '2027-07-02',
};
const left = { ...worker, department: '', manager: '', salary: 0, last_day: '2027-06-30', offboarded_on: '2027-06-30', returned_on: '2027-07-02' };
for (const { cursor, employees, ...result } of [
  { cursor: 0, employees: [ann, { ...ann, hire_date: '2020-01-01T00:00:00+01:00' }, { ...ann, hire_date: null }], workers: [worker], more: true, next: 3 },
  { cursor: 3, employees: [leaver], workers: [left], more: false, next: 0 },
]) {
  await vendor.call('list_workers', {
    input: { cursor }, send: () => send('GET', `/employees?limit=100&offset=${cursor}`),
    answer: { body: { success: true, metadata: { total_elements: 4 }, data: employees.map(toEmployee) } }, result: () => result,
  });
}

await vendor.error('failed', { status: 404, body: { success: false, error: { code: 0, message: 'Not found' } } }, 'Not found');
await vendor.error('throttled', { status: 429 }, '');
await vendor.error('refused', { status: 401 }, '');
await vendor.error('uncertain', { status: 500 }, '');

export default vendor;
